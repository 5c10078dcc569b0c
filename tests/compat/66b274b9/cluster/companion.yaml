apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: |
        {"apiVersion":"networkenforcer.kubewarden.io/v1alpha1","kind":"WorkloadNetworkPolicy","metadata":{"annotations":{},"name":"deployment-web-egress","namespace":"shop"},"spec":{"backend":"kubernetes","direction":"Egress","extendedRules":[{"peer":{"entity":"ApiServer"},"ports":[{"port":443}]},{"peer":{"remotePods":{"cluster":"east","namespace":"data","podSelector":{"matchLabels":{"app":"db"}}}},"ports":[{"port":443}]},{"peer":{"domainName":"*.example.com"},"ports":[{"port":443}]}],"kubernetes":{"egress":[{"ports":[{"port":5432,"protocol":"TCP"}],"to":[{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"shop"}},"podSelector":{"matchLabels":{"app":"db"}}}]}],"podSelector":{"matchLabels":{"app":"web"}},"policyTypes":["Egress"]},"mode":"protect","targetRef":{"kind":"Deployment","name":"web"}}}
    creationTimestamp: "2027-01-02T14:46:10Z"
    generation: 1
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "256"
    uid: 5569b730-bc72-49d1-b691-84db720b1e6d
  spec:
    backend: kubernetes
    direction: Egress
    extendedRules:
    - peer:
        entity: ApiServer
      ports:
      - port: 443
    - peer:
        remotePods:
          cluster: east
          namespace: data
          podSelector:
            matchLabels:
              app: db
      ports:
      - port: 443
    - peer:
        domainName: '*.example.com'
      ports:
      - port: 443
    kubernetes:
      egress:
      - ports:
        - port: 5432
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: shop
          podSelector:
            matchLabels:
              app: db
      podSelector:
        matchLabels:
          app: web
      policyTypes:
      - Egress
    mode: protect
    targetRef:
      kind: Deployment
      name: web
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-02T14:46:10Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-02T14:46:10Z"
      message: Cilium enforces the NetworkPolicy of this policy
      observedGeneration: 1
      reason: Protecting
      status: "True"
      type: Enforced
    - lastTransitionTime: "2027-01-02T14:46:10Z"
      message: the spec is valid
      observedGeneration: 1
      reason: Valid
      status: "True"
      type: Ready
    observedGeneration: 1
    violationCount: 0
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:46:10Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 5569b730-bc72-49d1-b691-84db720b1e6d
    resourceVersion: "255"
    uid: 9901ad8f-02ff-4667-acfe-33447974aaa9
  spec:
    egress:
    - ports:
      - port: 5432
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: shop
        podSelector:
          matchLabels:
            app: db
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
- apiVersion: cilium.io/v2
  kind: CiliumNetworkPolicy
  metadata:
    creationTimestamp: "2027-01-02T14:46:10Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-egress
    namespace: shop
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 5569b730-bc72-49d1-b691-84db720b1e6d
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      name: deployment-web-egress
      uid: 9901ad8f-02ff-4667-acfe-33447974aaa9
    resourceVersion: "257"
    uid: fa7136d6-046e-42fe-8266-30fbb94fe400
  spec:
    egress:
    - toEndpoints:
      - matchLabels:
          k8s-app: kube-dns
          k8s:io.kubernetes.pod.namespace: kube-system
      toPorts:
      - ports:
        - port: "53"
          protocol: TCP
        - port: "53"
          protocol: UDP
        rules:
          dns:
          - matchPattern: '*'
    - toEntities:
      - kube-apiserver
      toPorts:
      - ports:
        - port: "443"
          protocol: TCP
    - toEndpoints:
      - matchLabels:
          app: db
          k8s:io.cilium.k8s.policy.cluster: east
          k8s:io.kubernetes.pod.namespace: data
      toPorts:
      - ports:
        - port: "443"
          protocol: TCP
    - toFQDNs:
      - matchPattern: '**.example.com'
      toPorts:
      - ports:
        - port: "443"
          protocol: TCP
    enableDefaultDeny:
      egress: false
      ingress: false
    endpointSelector:
      matchLabels:
        app: web
kind: List
metadata:
  resourceVersion: ""
