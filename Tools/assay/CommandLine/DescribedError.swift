internal import AssayKit
internal import DataDirReading
internal import KubernetesObjects
internal import Replay

// The tool prints the line of a `DescribedError`, and exits with 8.
extension LogMomentError: DescribedError {}
extension RangeError: DescribedError {}
extension SelectionError: DescribedError {}
extension UnreadableInput: DescribedError {}
