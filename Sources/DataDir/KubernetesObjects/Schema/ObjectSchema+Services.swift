extension ObjectSchema {
  /// Messages of networks, storage, access and events; see ``ObjectSchema/init(_:)``.
  ///
  /// > Source: `generated.proto` and `types.go` of each version in kubernetes/api@10b39a3,
  /// > kubernetes/apimachinery@eed236c.
  static let services = """
    @meta/v1
    AnyObject: metadata:ObjectMeta
    Condition: type! status! observedGeneration:int lastTransitionTime!:Time reason! message!
    GroupResource: group! resource!
    LabelSelector: matchLabels{} matchExpressions[]LabelSelectorRequirement
    LabelSelectorRequirement: key! operator! values[]
    ManagedFieldsEntry: manager operation apiVersion time*Time 6=fieldsType fieldsV1*FieldsV1
      subresource
    ObjectMeta: name generateName namespace selfLink uid resourceVersion generation:int
      creationTimestamp?:Time deletionTimestamp*Time deletionGracePeriodSeconds*int labels{}
      annotations{} ownerReferences[]OwnerReference finalizers[] clusterName
      17=managedFields[]ManagedFieldsEntry
    OwnerReference: kind! 3=name! uid! apiVersion! controller*bool blockOwnerDeletion*bool
    @networking.k8s.io/v1
    HTTPIngressPath: path backend!:IngressBackend pathType!*
    HTTPIngressRuleValue: paths![]HTTPIngressPath
    IPAddress: metadata:ObjectMeta spec:IPAddressSpec
    IPAddressSpec: parentRef*ParentReference
    IPBlock: cidr! except[]
    Ingress: metadata:ObjectMeta spec:IngressSpec status:IngressStatus
    IngressBackend: 3=resource*TypedLocalObjectReference service*IngressServiceBackend
    IngressClass: metadata:ObjectMeta spec:IngressClassSpec
    IngressClassParametersReference: apiGroup* kind! name! scope!* namespace*
    IngressClassSpec: controller parameters*IngressClassParametersReference
    IngressLoadBalancerIngress: ip hostname 4=ports[]IngressPortStatus
    IngressLoadBalancerStatus: ingress[]IngressLoadBalancerIngress
    IngressPortStatus: port!:int protocol! error*
    IngressRule: host ^IngressRuleValue
    IngressRuleValue: http*HTTPIngressRuleValue
    IngressServiceBackend: name! port:ServiceBackendPort
    IngressSpec: defaultBackend*IngressBackend tls[]IngressTLS rules[]IngressRule
      ingressClassName*
    IngressStatus: loadBalancer:IngressLoadBalancerStatus
    IngressTLS: hosts[] secretName
    NetworkPolicy: metadata:ObjectMeta spec:NetworkPolicySpec
    NetworkPolicyEgressRule: ports[]NetworkPolicyPort to[]NetworkPolicyPeer
    NetworkPolicyIngressRule: ports[]NetworkPolicyPort from[]NetworkPolicyPeer
    NetworkPolicyPeer: podSelector*LabelSelector namespaceSelector*LabelSelector ipBlock*IPBlock
    NetworkPolicyPort: protocol* port*IntOrString endPort*int
    NetworkPolicySpec: podSelector!:LabelSelector ingress[]NetworkPolicyIngressRule
      egress[]NetworkPolicyEgressRule policyTypes[]
    ParentReference: group resource namespace name
    ServiceBackendPort: name number:int
    ServiceCIDR: metadata:ObjectMeta spec:ServiceCIDRSpec status:ServiceCIDRStatus
    ServiceCIDRSpec: cidrs[]
    ServiceCIDRStatus: conditions[]Condition
    @networking.k8s.io/v1beta1 < networking.k8s.io/v1
    HTTPIngressPath: path backend!:IngressBackend pathType*
    HTTPIngressRuleValue: paths![]HTTPIngressPath
    Ingress: metadata:ObjectMeta spec:IngressSpec status:IngressStatus
    IngressBackend: serviceName servicePort:IntOrString resource*TypedLocalObjectReference
    IngressRule: host ^IngressRuleValue
    IngressRuleValue: http*HTTPIngressRuleValue
    IngressSpec: backend*IngressBackend tls[]IngressTLS rules[]IngressRule ingressClassName*
    @discovery.k8s.io/v1
    Endpoint: addresses![] conditions:EndpointConditions hostname* targetRef*ObjectReference
      deprecatedTopology{} nodeName* zone* hints*EndpointHints
    EndpointConditions: ready*bool serving*bool terminating*bool
    EndpointHints: forZones[]ForZone forNodes[]ForNode
    EndpointPort: name* protocol* port*int appProtocol*
    EndpointSlice: metadata:ObjectMeta endpoints![]Endpoint ports![]EndpointPort addressType!
    ForNode: name!
    ForZone: name!
    @discovery.k8s.io/v1beta1 < discovery.k8s.io/v1
    Endpoint: addresses![] conditions:EndpointConditions hostname* targetRef*ObjectReference
      topology{} nodeName* hints*EndpointHints
    EndpointSlice: metadata:ObjectMeta endpoints![]Endpoint ports![]EndpointPort addressType!
    @events.k8s.io/v1
    Event: metadata!:ObjectMeta eventTime!:MicroTime series*EventSeries reportingController
      reportingInstance action reason regarding:ObjectReference related*ObjectReference note type
      deprecatedSource:EventSource deprecatedFirstTimestamp:Time deprecatedLastTimestamp:Time
      deprecatedCount:int
    EventSeries: count!:int lastObservedTime!:MicroTime
    @events.k8s.io/v1beta1 < events.k8s.io/v1
    @coordination.k8s.io/v1
    Lease: metadata:ObjectMeta spec:LeaseSpec
    LeaseSpec: holderIdentity* leaseDurationSeconds*int acquireTime*MicroTime renewTime*MicroTime
      leaseTransitions*int strategy* preferredHolder*
    @coordination.k8s.io/v1beta1 < coordination.k8s.io/v1
    LeaseCandidate: metadata:ObjectMeta spec:LeaseCandidateSpec
    LeaseCandidateSpec: leaseName! pingTime*MicroTime renewTime*MicroTime binaryVersion!
      emulationVersion strategy
    @coordination.k8s.io/v1alpha2 < coordination.k8s.io/v1beta1
    @storage.k8s.io/v1
    CSIDriver: metadata:ObjectMeta spec!:CSIDriverSpec
    CSIDriverSpec: attachRequired*bool podInfoOnMount*bool volumeLifecycleModes[]
      storageCapacity*bool fsGroupPolicy* tokenRequests[]TokenRequest requiresRepublish*bool
      seLinuxMount*bool nodeAllocatableUpdatePeriodSeconds*int serviceAccountTokenInSecrets*bool
      preventPodSchedulingIfMissing*bool
    CSINode: metadata:ObjectMeta spec!:CSINodeSpec status?:CSINodeStatus
    CSINodeDriver: name! nodeID! topologyKeys![] allocatable*VolumeNodeResources
    CSINodeSpec: drivers![]CSINodeDriver
    CSINodeStatus: storageHealth[]StorageHealth
    CSIStorageCapacity: metadata:ObjectMeta nodeTopology*LabelSelector storageClassName!
      capacity*Quantity maximumVolumeSize*Quantity
    StorageClass: metadata:ObjectMeta provisioner! parameters{} reclaimPolicy* mountOptions[]
      allowVolumeExpansion*bool volumeBindingMode* allowedTopologies[]TopologySelectorTerm
    StorageHealth: name! healthConditions[]StorageHealthCondition
    StorageHealthCondition: status! reason! message accessMode* volumeMode*
      lastTransitionTime:Time
    TokenRequest: audience! expirationSeconds*int
    VolumeAttachment: metadata:ObjectMeta spec!:VolumeAttachmentSpec status:VolumeAttachmentStatus
    VolumeAttachmentSource: persistentVolumeName* inlineVolumeSpec*PersistentVolumeSpec
    VolumeAttachmentSpec: attacher! source!:VolumeAttachmentSource nodeName!
    VolumeAttachmentStatus: attached!:bool attachmentMetadata{} attachError*VolumeError
      detachError*VolumeError
    VolumeAttributesClass: metadata:ObjectMeta driverName! parameters{}
    VolumeError: time:Time message errorCode*int
    VolumeNodeResources: count*int
    @storage.k8s.io/v1beta1 < storage.k8s.io/v1
    @storage.k8s.io/v1alpha1 < storage.k8s.io/v1beta1
    @rbac.authorization.k8s.io/v1
    AggregationRule: clusterRoleSelectors[]LabelSelector
    ClusterRole: metadata:ObjectMeta rules![]PolicyRule aggregationRule*AggregationRule
    ClusterRoleBinding: metadata:ObjectMeta subjects[]Subject roleRef!:RoleRef
    PolicyRule: verbs![] apiGroups[] resources[] resourceNames[] nonResourceURLs[]
    Role: metadata:ObjectMeta rules![]PolicyRule
    RoleBinding: metadata:ObjectMeta subjects[]Subject roleRef!:RoleRef
    RoleRef: apiGroup! kind! name!
    Subject: kind! apiGroup name! namespace
    @rbac.authorization.k8s.io/v1beta1 < rbac.authorization.k8s.io/v1
    @rbac.authorization.k8s.io/v1alpha1 < rbac.authorization.k8s.io/v1beta1
    ClusterRole: metadata:ObjectMeta rules![]PolicyRule aggregationRule*AggregationRule
    ClusterRoleBinding: metadata:ObjectMeta subjects[]Subject roleRef!:RoleRef
    PolicyRule: verbs![] 3=apiGroups[] resources[] resourceNames[] nonResourceURLs[]
    Role: metadata:ObjectMeta rules![]PolicyRule
    RoleBinding: metadata:ObjectMeta subjects[]Subject roleRef!:RoleRef
    Subject: kind! apiVersion name! namespace
    @certificates.k8s.io/v1
    CertificateSigningRequest: metadata:ObjectMeta spec!:CertificateSigningRequestSpec
      status:CertificateSigningRequestStatus
    CertificateSigningRequestCondition: type! reason message lastUpdateTime:Time
      lastTransitionTime:Time status!
    CertificateSigningRequestSpec: request!:bytes username uid groups[] usages[] extra{}Strings
      signerName! expirationSeconds*int
    CertificateSigningRequestStatus: conditions[]CertificateSigningRequestCondition
      certificate:bytes
    ClusterTrustBundle: metadata:ObjectMeta spec!:ClusterTrustBundleSpec
    ClusterTrustBundleSpec: signerName trustBundle!
    PodCertificateRequest: metadata:ObjectMeta spec!:PodCertificateRequestSpec
      status:PodCertificateRequestStatus
    PodCertificateRequestSpec: signerName! podName! podUID! serviceAccountName! serviceAccountUID!
      nodeName! nodeUID! maxExpirationSeconds*int 11=unverifiedUserAnnotations{}
      stubPKCS10Request!:bytes
    PodCertificateRequestStatus: conditions[]Condition certificateChain 4=notBefore*Time
      beginRefreshAt*Time notAfter*Time
    @certificates.k8s.io/v1beta1 < certificates.k8s.io/v1
    CertificateSigningRequest: metadata:ObjectMeta spec!:CertificateSigningRequestSpec
      status:CertificateSigningRequestStatus
    CertificateSigningRequestSpec: request!:bytes username uid groups[] usages[] extra{}Strings
      signerName* expirationSeconds*int
    PodCertificateRequest: metadata:ObjectMeta spec!:PodCertificateRequestSpec
      status:PodCertificateRequestStatus
    PodCertificateRequestSpec: signerName! podName! podUID! serviceAccountName! serviceAccountUID!
      nodeName! nodeUID! maxExpirationSeconds*int pkixPublicKey!:bytes proofOfPossession!:bytes
      unverifiedUserAnnotations{} stubPKCS10Request!:bytes
    @certificates.k8s.io/v1alpha1 < certificates.k8s.io/v1beta1
    @flowcontrol.apiserver.k8s.io/v1
    ExemptPriorityLevelConfiguration: nominalConcurrencyShares*int lendablePercent*int
    FlowDistinguisherMethod: type!
    FlowSchema: metadata:ObjectMeta spec:FlowSchemaSpec status:FlowSchemaStatus
    FlowSchemaCondition: type status lastTransitionTime:Time reason message
    FlowSchemaSpec: priorityLevelConfiguration!:PriorityLevelConfigurationReference
      matchingPrecedence!:int distinguisherMethod*FlowDistinguisherMethod
      rules[]PolicyRulesWithSubjects
    FlowSchemaStatus: conditions[]FlowSchemaCondition
    GroupSubject: name!
    LimitResponse: type! queuing*QueuingConfiguration
    LimitedPriorityLevelConfiguration: nominalConcurrencyShares!*int limitResponse:LimitResponse
      lendablePercent*int borrowingLimitPercent*int
    NonResourcePolicyRule: verbs![] 6=nonResourceURLs![]
    PolicyRulesWithSubjects: subjects![]Subject resourceRules[]ResourcePolicyRule
      nonResourceRules[]NonResourcePolicyRule
    PriorityLevelConfiguration: metadata:ObjectMeta spec:PriorityLevelConfigurationSpec
      status:PriorityLevelConfigurationStatus
    PriorityLevelConfigurationCondition: type status lastTransitionTime:Time reason message
    PriorityLevelConfigurationReference: name!
    PriorityLevelConfigurationSpec: type! limited*LimitedPriorityLevelConfiguration
      exempt*ExemptPriorityLevelConfiguration
    PriorityLevelConfigurationStatus: conditions[]PriorityLevelConfigurationCondition
    QueuingConfiguration: queues!:int handSize!:int queueLengthLimit!:int
    ResourcePolicyRule: verbs![] apiGroups![] resources![] clusterScope:bool namespaces![]
    ServiceAccountSubject: namespace! name!
    Subject: kind! user*UserSubject group*GroupSubject serviceAccount*ServiceAccountSubject
    UserSubject: name!
    @flowcontrol.apiserver.k8s.io/v1beta3 < flowcontrol.apiserver.k8s.io/v1
    LimitedPriorityLevelConfiguration: nominalConcurrencyShares!:int limitResponse:LimitResponse
      lendablePercent*int borrowingLimitPercent*int
    PriorityLevelConfiguration: metadata:ObjectMeta spec:PriorityLevelConfigurationSpec
      status:PriorityLevelConfigurationStatus
    PriorityLevelConfigurationSpec: type! limited*LimitedPriorityLevelConfiguration
      exempt*ExemptPriorityLevelConfiguration
    @flowcontrol.apiserver.k8s.io/v1beta2 < flowcontrol.apiserver.k8s.io/v1beta3
    LimitedPriorityLevelConfiguration: assuredConcurrencyShares!:int limitResponse:LimitResponse
      lendablePercent*int borrowingLimitPercent*int
    PriorityLevelConfiguration: metadata:ObjectMeta spec:PriorityLevelConfigurationSpec
      status:PriorityLevelConfigurationStatus
    PriorityLevelConfigurationSpec: type! limited*LimitedPriorityLevelConfiguration
      exempt*ExemptPriorityLevelConfiguration
    @flowcontrol.apiserver.k8s.io/v1beta1 < flowcontrol.apiserver.k8s.io/v1beta2
    @networking.k8s.io/v1alpha1 < networking.k8s.io/v1beta1
    """
}
