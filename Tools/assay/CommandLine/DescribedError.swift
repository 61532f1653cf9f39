internal import AssayKit
internal import KubernetesObjects

// The tool prints the line of a `DescribedError`, and exits with 8.
extension SelectionError: DescribedError {}
extension UnreadableInput: DescribedError {}
