apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: |
        {"apiVersion":"networkenforcer.kubewarden.io/v1alpha1","kind":"WorkloadNetworkPolicy","metadata":{"annotations":{},"name":"deployment-web-egress","namespace":"shop"},"spec":{"backend":"kubernetes","direction":"Egress","extendedRules":[{"peer":{"entity":"ApiServer"},"ports":[{"port":443}]},{"peer":{"remotePods":{"cluster":"east","namespace":"data","podSelector":{"matchLabels":{"app":"db"}}}},"ports":[{"port":443}]},{"peer":{"domainName":"*.example.com"},"ports":[{"port":443}]}],"kubernetes":{"egress":[{"ports":[{"port":5432,"protocol":"TCP"}],"to":[{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"shop"}},"podSelector":{"matchLabels":{"app":"db"}}}]}],"podSelector":{"matchLabels":{"app":"web"}},"policyTypes":["Egress"]},"mode":"protect","targetRef":{"kind":"Deployment","name":"web"}}}
    creationTimestamp: "2027-01-10T00:40:12Z"
    generation: 1
    name: deployment-web-egress
    namespace: shop
    resourceVersion: "258"
    uid: 547323aa-e87f-40d2-99ea-5947dfc46bda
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
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 1
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:12Z"
      message: Cilium enforces the NetworkPolicy of this policy
      observedGeneration: 1
      reason: Protecting
      status: "True"
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:12Z"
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
    creationTimestamp: "2027-01-10T00:40:12Z"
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
      uid: 547323aa-e87f-40d2-99ea-5947dfc46bda
    resourceVersion: "257"
    uid: 820881b6-3b0d-4f8e-a900-20e5de1b93f2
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
    creationTimestamp: "2027-01-10T00:40:12Z"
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
      uid: 547323aa-e87f-40d2-99ea-5947dfc46bda
    - apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      name: deployment-web-egress
      uid: 820881b6-3b0d-4f8e-a900-20e5de1b93f2
    resourceVersion: "259"
    uid: dba32ccd-1cf6-4323-a6fd-65c061524e2b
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
