internal import ByteCoding

extension JSONValue {
  /// The object as an API server returns it to clients.
  ///
  /// Some kinds are stored in a beta version, which clients never see and newer servers refuse.
  /// Most of these differ from the final version by name alone; a CustomResourceDefinition is
  /// converted.
  func asServed() -> JSONValue {
    guard let kind = self["kind"]?.stringValue, let version = self["apiVersion"]?.stringValue else {
      return self
    }
    if kind == "CustomResourceDefinition", version == "apiextensions.k8s.io/v1beta1" {
      return currentDefinition.replacing("apiVersion", by: .string("apiextensions.k8s.io/v1"))
    }
    let schema = ObjectSchema.builtIn
    guard let current = schema.currentVersion(of: kind, in: version) else { return self }
    let object = replacing("apiVersion", by: .string(current))
    return kind == "StatefulSet" ? object.withTypedClaims : object
  }

  /// A StatefulSet whose claims have a kind, which is not stored.
  private var withTypedClaims: JSONValue {
    changing("spec") { spec in
      let type = [
        JSONMember(name: "apiVersion", value: .string("v1")),
        JSONMember(name: "kind", value: .string("PersistentVolumeClaim")),
      ]
      spec = spec.map { member in
        guard member.name == "volumeClaimTemplates", let claims = member.value.arrayValue else {
          return member
        }
        let typed = claims.map { JSONValue.object(type + ($0.objectValue ?? [])) }
        return JSONMember(name: member.name, value: .array(typed))
      }
    }
  }

  /// A CustomResourceDefinition of version `v1`, made from one of `v1beta1`.
  ///
  /// In `v1`, each served version has its own schema, subresources and columns.
  ///
  /// > Source: kubernetes/apiextensions-apiserver, `pkg/apis/apiextensions/v1/conversion.go`.
  private var currentDefinition: JSONValue {
    changing("spec") { spec in
      let old = JSONValue.object(spec)
      func version(_ json: JSONValue) -> JSONValue {
        var members = json.objectValue ?? []
        let shared = [
          ("schema", "validation"), ("subresources", "subresources"),
          ("additionalPrinterColumns", "additionalPrinterColumns"),
        ]
        for (name, oldName) in shared where json[name] == nil {
          if let value = old[oldName] { members.append(JSONMember(name: name, value: value)) }
        }
        return JSONValue.object(members).changingColumns
      }
      let first = JSONValue.object([
        JSONMember(name: "name", value: old["version"] ?? .string("")),
        JSONMember(name: "served", value: .bool(true)),
        JSONMember(name: "storage", value: .bool(true)),
      ])
      let versions = old["versions"]?.arrayValue ?? []
      let moved: Set = [
        "additionalPrinterColumns", "conversion", "subresources", "validation", "version",
        "versions",
      ]
      spec.removeAll { member in
        moved.contains(member.name)
          || (member.name == "preserveUnknownFields" && member.value == .bool(false))
      }
      let current = (versions.isEmpty ? [first] : versions).map(version)
      spec.append(JSONMember(name: "versions", value: .array(current)))
      if let conversion = old["conversion"]?.currentConversion {
        spec.append(JSONMember(name: "conversion", value: conversion))
      }
    }
  }

  /// The columns of a version, with the new name of their path.
  private var changingColumns: JSONValue {
    guard let columns = self["additionalPrinterColumns"]?.arrayValue else { return self }
    let current = columns.map { column in
      JSONValue.object(
        (column.objectValue ?? []).map { member in
          JSONMember(
            name: member.name == "JSONPath" ? "jsonPath" : member.name,
            value: member.value
          )
        }
      )
    }
    return replacing("additionalPrinterColumns", by: .array(current))
  }

  /// How versions are converted; in `v1`, what concerns a webhook stands together.
  private var currentConversion: JSONValue {
    let webhook = [
      ("clientConfig", self["webhookClientConfig"]),
      ("conversionReviewVersions", self["conversionReviewVersions"]),
    ].compactMap { name, value in value.map { JSONMember(name: name, value: $0) } }
    var members = [JSONMember(name: "strategy", value: self["strategy"] ?? .string("None"))]
    if self["webhookClientConfig"] != nil {
      members.append(JSONMember(name: "webhook", value: .object(webhook)))
    }
    return .object(members)
  }

  private func replacing(_ name: String, by value: JSONValue) -> JSONValue {
    guard case .object(let members) = self else { return self }
    return .object(
      members.map { $0.name == name ? JSONMember(name: name, value: value) : $0 }
    )
  }
}
