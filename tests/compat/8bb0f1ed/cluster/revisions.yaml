apiVersion: v1
items:
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2027-01-10T00:40:52Z"
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-db-ingress
    name: deployment-db-ingress
    namespace: stock
    resourceVersion: "378"
    uid: e9d8be5a-c830-4e42-9647-4b4308171f3d
  spec:
    backend: kubernetes
    direction: Ingress
    kubernetes:
      ingress:
      - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: stock
          podSelector:
            matchLabels:
              app: web
        ports:
        - port: 5432
          protocol: TCP
        - port: 6432
          protocol: TCP
      podSelector:
        matchLabels:
          app: db
      policyTypes:
      - Ingress
    mode: protect
    targetRef:
      kind: Deployment
      name: db
  status:
    activeViolationCount: 0
    conditions:
    - lastTransitionTime: "2027-01-10T00:40:28Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:32Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:28Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:27Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2027-01-10T00:40:27Z"
    learnedSince: "2027-01-10T00:40:27Z"
    learnedUntil: "2027-01-10T00:40:29.239989Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:27Z"
      lastSeen: "2027-01-10T00:40:27Z"
      peer:
        kind: Deployment
        name: web
        namespace: stock
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: web
      services:
      - direct
    - count: 1
      effectiveAt: "2027-01-10T00:40:35Z"
      firstSeen: "2027-01-10T00:40:29Z"
      lastSeen: "2027-01-10T00:40:29Z"
      peer:
        kind: Deployment
        name: web
        namespace: stock
      port: 6432
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: web
    selector:
      matchLabels:
        app: db
    violationCount: 1
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicy
  metadata:
    annotations:
      networkenforcer.kubewarden.io/revert-at: "2126-12-17T00:40:31Z"
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 3
    labels:
      networkenforcer.kubewarden.io/promoted-from: deployment-web-egress
    name: deployment-web-egress
    namespace: stock
    resourceVersion: "372"
    uid: 45a63d14-8d77-4c73-8e0d-023a73f96a30
  spec:
    backend: kubernetes
    direction: Egress
    kubernetes:
      egress:
      - ports:
        - port: 53
          protocol: TCP
        - port: 53
          protocol: UDP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchLabels:
              k8s-app: kube-dns
      - ports:
        - port: 5432
          protocol: TCP
        - port: 6432
          protocol: TCP
        to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: stock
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
    - lastTransitionTime: "2027-01-10T00:40:29Z"
      message: no other NetworkPolicy has this name
      observedGeneration: 3
      reason: NameFree
      status: "False"
      type: Conflict
    - lastTransitionTime: "2027-01-10T00:40:31Z"
      message: no network plugin was found that is known to enforce the NetworkPolicy
      observedGeneration: 3
      reason: EnforcerUnknown
      status: Unknown
      type: Enforced
    - lastTransitionTime: "2027-01-10T00:40:29Z"
      message: the spec is valid
      observedGeneration: 3
      reason: Valid
      status: "True"
      type: Ready
    - lastTransitionTime: "2027-01-10T00:40:27Z"
      message: 'the selector comes from labels in flows, not from the workload''s
        object: give --cluster-state, or check it'
      reason: NoWorkloadObject
      status: "True"
      type: SelectorInferred
    lastNewRule: "2027-01-10T00:40:27Z"
    learnedSince: "2027-01-10T00:40:27Z"
    learnedUntil: "2027-01-10T00:40:29.239989Z"
    observedGeneration: 3
    revision: 1
    rules:
    - count: 1
      example:
        destination: db-7d9f8b6c5-abcde
        source: web-7d9f8b6c5-abcde
      firstSeen: "2027-01-10T00:40:27Z"
      lastSeen: "2027-01-10T00:40:27Z"
      peer:
        kind: Deployment
        name: db
        namespace: stock
      port: 5432
      protocol: TCP
      provenance: observed
      selector:
        matchLabels:
          app: db
      services:
      - direct
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: TCP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 0
      peer:
        kind: Dns
        namespace: kube-system
      port: 53
      protocol: UDP
      provenance: infrastructure
      selector:
        matchLabels:
          k8s-app: kube-dns
    - count: 1
      effectiveAt: "2027-01-10T00:40:35Z"
      firstSeen: "2027-01-10T00:40:29Z"
      lastSeen: "2027-01-10T00:40:29Z"
      peer:
        kind: Deployment
        name: db
        namespace: stock
      port: 6432
      protocol: TCP
      provenance: manual
      selector:
        matchLabels:
          app: db
    selector:
      matchLabels:
        app: web
    violationCount: 1
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:32Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-db-ingress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-db-ingress
      uid: e9d8be5a-c830-4e42-9647-4b4308171f3d
    resourceVersion: "377"
    uid: 39890891-6fcf-4bb0-af38-bd8e54fb9d07
  spec:
    ingress:
    - from:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: stock
        podSelector:
          matchLabels:
            app: web
      ports:
      - port: 5432
        protocol: TCP
      - port: 6432
        protocol: TCP
    podSelector:
      matchLabels:
        app: db
    policyTypes:
    - Ingress
- apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    creationTimestamp: "2027-01-10T00:40:31Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/managed: "true"
    name: deployment-web-egress
    namespace: stock
    ownerReferences:
    - apiVersion: networkenforcer.kubewarden.io/v1alpha1
      blockOwnerDeletion: true
      controller: true
      kind: WorkloadNetworkPolicy
      name: deployment-web-egress
      uid: 45a63d14-8d77-4c73-8e0d-023a73f96a30
    resourceVersion: "371"
    uid: baca695b-8010-4cf9-bbc0-4e0fe5ced263
  spec:
    egress:
    - ports:
      - port: 53
        protocol: TCP
      - port: 53
        protocol: UDP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: kube-system
        podSelector:
          matchLabels:
            k8s-app: kube-dns
    - ports:
      - port: 5432
        protocol: TCP
      - port: 6432
        protocol: TCP
      to:
      - namespaceSelector:
          matchLabels:
            kubernetes.io/metadata.name: stock
        podSelector:
          matchLabels:
            app: db
    podSelector:
      matchLabels:
        app: web
    policyTypes:
    - Egress
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
      networkenforcer.kubewarden.io/spec: a0f7d4427e973ec3e46645ca83a31e8c
    name: deployment-db-ingress-1
    namespace: stock
    resourceVersion: "337"
    uid: 2e80e1ec-d3dc-4c4e-b53a-13e378729271
  spec:
    object:
      data: KLUv/WC2AyURADZfXCQQjVgHpmqzRsT2L4WD7MacSXJBGibtaL6Aawx+7oFCVVVVlc9QAFQAUwBOszQLrZSYzkvOAaOj/GY7gZYpN6aXVu3jGWVshAnmXkQ4aBwfpGPDQtugg6xahiPkYyYCEJ0CvjVLviaIos86RvCQjhJ6uNDC6GafwUneSZdzVV1n4bD2MB6x9ShrNawENAIM5YlapDDR4zzcaNy0WJz1FOd71UJYpJOxnDvnGwI6ZTWFwksT8cm3hfYSw1UMtH14iFXr8DTQwoCWxbEwCrMoAQd08pso07kE0RPoIZrpqvp4kBOO1R71URdhwLHQvsgijS1XNQtGA1raj1rrrksktyhX1ap4X2wQwShLHSn7u4IUO9rJA7QTqGDZ27XTwz6E8WIBtS7t/UhkcJrLXKTbI/25IsNHVO1fMvwV6GwXraqr9o0tVhosYD2RQHOU1RY6Ot92IiWWOKNwigN/UzcYTuN5FM9RuMCgU2iHzX/O35QgeUYgIEJCHMo7mWcHTOXGTHDNhu3gIVYA8fRgi8DJxhB5AQdj8GUUB8wCshsq4nd4mAITEMHAIo/WiuSZY/UsPPPHwgh+dgcWy6DopNwJGIv+JLt9IzbwbMZ8kRwNcMX9h4vdDd8n2ANk+Jz56cFCOjgWXI0BTgq2NoYH8jGJwg8BlC7gNWovrlENvHFV35gikKhxSqP5QymOQPc0fVrRaW2nbbxecLJZYvMN7BpkDyoK
      format: 1
    revision: 1
    summary: as found before the next change
    time: "2027-01-10T00:40:28Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
      networkenforcer.kubewarden.io/spec: a5cfe382f9e3ac95c9ba743273af5c43
    name: deployment-db-ingress-2
    namespace: stock
    resourceVersion: "339"
    uid: 55c240be-b5bf-4986-901d-295bcce58805
  spec:
    author: admin
    object:
      data: KLUv/WCcA8UPAObbUiMwjdvFF1oLgc3tPegvu9wPJ9aVxo/0AJknfrCd3wMDBwMDHEYARgBNAFD7ZGn8DbVH+djZp9PS/W37DKnSCnOvExDa9nu8G3Rpg+5Rpc1CxLeNBNAuAbn5UtiJnoQz855Afrwpz1CXwnbSmcHF1SkLxtJ3yZxTHabo0hi3dVQ1EwcQ7BfyfsaPH1NEp8jSaRk8Y3eNn6Hzw9ZhHOXD+iXbKBlaqGqqlOwP0C1OWx4yVOkXuenST5U6NBSLWSyGgTDN0jBLQ8EoXqRAYYSX+1QxSx9GTbCvHQNL7ln0+1ILJqzw/OD7qhxsqDWkakoisQJxmmRKpiYQQHTpa9bfHlUpAgJzSlKZk7yx5CydXsiSM8eFzI+X7iaqJlM8aqlKuTFnFwYTcByTgdZYnLbQveSmU4Q2glU1TKcXOWPRYDgcieceLjDoHo2hLwdEICBCQiDLOhFABJ+V+1PBURk2x4ZYAaTkg20Dt7JD5AtUEILBFYwoC95qqIDfmsIkcpzkNkboctGKj9DN1Q6GdaNopfzZCnaXgGqHeh3B+n2YL0yhsWicZzQyu7UH6t4ZU1wAh2b4nPnpwUIyWCxQCaFMOVDKnccfai9QhkCPljbLYTc2PUhZMiYDDcs9cMolFGAEn6cNNnIzfbIkHEDHlwqF2PsayMZ4FA==
      format: 1
    revision: 2
    summary: to monitor
    time: "2027-01-10T00:40:28Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
      networkenforcer.kubewarden.io/spec: a5cfe382f9e3ac95c9ba743273af5c43
    name: deployment-db-ingress-3
    namespace: stock
    resourceVersion: "364"
    uid: 5aabd633-8f46-4cec-bf8a-ffb139a67bea
  spec:
    author: admin
    object:
      data: KLUv/WDyBf0UANaiZiQgjbgBpRL/Uq6FSlsxJpEdpLrjRr0AB2IrJV7RH/IQBQQEZGhcAFsAXgAcOUKXPjwWEONADANhmqVhFseCWSikUrQvOXqQ2O+XvWkF6f66fY50aaU92AkIbhtOvB0UUhffRJc2KyHBbSiAforIzpfCbJoonJu3JPLEm/IcFdLYTzo3PGm1Co39OX6OzpO2rLEkHUPSOJoHw3CYszicgGdZOOwsDOPRlm0we7iH36RLmQaDm08t2XXppPXLtpLkaKOuqVKyR8S3MLd85KjSUGKnkEbtksXxd9QuSchsoa4GUg9vwXH0ZehgOClQGOHlx6kHYL8Gpt636felEkhY4TnC93W92JHrSNeMQEgVCHORGZmaMABRSGG3/nZJ14LhNCB9j8w5lTFFWteSrjkVBxLtN/L+xpAXKgitICCtIAMNc0ZmI8hlfxrWcBxjSz0BCS/dy6nvKwKO3WvslpLaHuUbmVrTmaWNzAsv/Ul0TV3KrrFdGi2APSSPcyzMaXwv2WklRTvBTSs4eYFjylmyfh7Pw1goHvg+MrQYZ6BhKUNMiRCFKSpJoTEwQkIUOvQBk8NRLaiYLWJ4MQARXNkE4UdKgQAeKI6g9Vw8kgJldTCuV3fwZklfZcUn6dymAIwUjxXECcjdvZ4VYxWiyKNJllu6iJbBUDqYwVfpbQ2nTNrGZupakJjESus4C8M1K+EdE2HxbFfY4osjyTJEsMRkscJXEFgRqOzi0ym8BPIUX+aYxM02qY3xHsS32e3yJEag6ZDRnBkWDy68HxFR2EFZfe49NQDSqZERuwuU5GBdjIfznZMXhhXs4GdVWiFq2Fo7sAqEmXGJZfUwzxuLxPf4cjkTycP+wDZy8vUTq8gwdLS4ASmHF1rAiArZQ6gC
      format: 1
    revision: 3
    summary: listed traffic of a recording
    time: "2027-01-10T00:40:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
      networkenforcer.kubewarden.io/spec: 8fb9a16ea29c87f3b38a4f7647240ad6
    name: deployment-db-ingress-4
    namespace: stock
    resourceVersion: "365"
    uid: 8bd778db-3e03-456f-b8b8-385e73e8f285
  spec:
    author: admin
    object:
      data: KLUv/WBuBb0TADZiZSUQjToHwBuzXWnbPwHecqRjxvMHzzDwnoF43QLLzykBUFVVVVUzWwBYAF0AEMvW4bGAFgdaFsjCKMyiOBbLYqGlJqbz04NE+Si/217QMmXH9NOynWgPSoQDxxJKWjYstC4+ybJlOIKCzFgA8iniXfPkUSVR9FtLKV7SckIfF9oo3+wzPIr3CvSxL2kctVPTNRLjYB5L40SO4nAaj7Jw7ihL82gKMx493PNXLduF0bx1Jed72UqapLMxNT9xXFZ3zjdEfErkFBo/TUhI3S20k2xJcadykk1N+IjhMgbafnyTH9C5QEtjJQWgfAy3Hm0VZTp3QHoCPUQzXfainJycltXIAzUBiVykRhqsLoIAZKGFskkqm1q2aBwGtLQjtdaNPqHYSWpZrQqDiEZ5aknb4RWuh70eoL2ggm3v5x61MlakQq4iT43nYTQ04JYktWc1x1us9k9x/BXo7Cctq8v2rkWsMFojekiPcyiR2/jovNuLmljiy5i2F6zms94E7lZ/RvJ5PE+zUDzw0bjQ4lNwj82HjsMqIVqgQSFETonYhCkqSaExQEJCHLo7RemrKjMXWU8hpI58AYUjKy9klRk01bBQ5eJCSFmDuzCwA6/t3x60CZHeGIlX28RwbMIMLCbTYAk/sggXzefglbqN/Ga8amHm2AW7CSxcyETgsMD3khwPpjH+JMliIzapCe89AMEb/BdkNeTgD5mNkcbWhZIWimMKYMos73vyLycC0YIgHcWCdxkkSUPrsR+SdU6/MKx0Cz+UtgXX3LTGaJUko6kkRfUf5xkWDejhvHQbyW8/IGs6Yf3MJhqADhc3KfZ4oQWcqJA9hCo=
      format: 1
    revision: 4
    summary: allowed vabbd45b1
    time: "2027-01-10T00:40:30Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:32Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: 284b16fdfcb1f9e37c48af5b5014a923
      networkenforcer.kubewarden.io/spec: ecd7948b58311627a47a498d5833b85d
    name: deployment-db-ingress-5
    namespace: stock
    resourceVersion: "376"
    uid: 5f9d07c5-b7f6-46a1-823c-a1f4f433ec3d
  spec:
    author: admin
    object:
      data: KLUv/WCxBWUUAHYjaCUgjTgH4Bi/JYkmGYzynSR8TXEV10EKVpBbVUC1/SEPpYCAgAwNWQBfAF8AzPJwqGl7fnqRc1N26WQchZTf0i7Nt84zytfbMsbVCqTb67Y/KdOJ9qBEOHAr4YRlg0Lq4pso02YjKLiNBSCfIt7xUh5VEwW/sZTiJywp/aiQRvkmn+FRq5UbtVPTLaTm0UCYBSNiLA+G41kcxhkLs4C0ZRuPIO75q5Spw7F440rOszKdNNmzLTU/bZxniPiWyC0dP01ISN0ppJNkaXFvOUmm4KOFyhxI+fEQytQB4kAMA2KYCNMsTQc9GUg7VlIAysdw63WrenvqgPSEPgRvK9Nud3JSdkkeqIlI5CSXxMEuRRCIKKRQNtmSKWXOgtGAtFlyXZdGp1DrJKXsuhQGEa13Ytnt8AqVB608QFqBCrSdn3s/8ict19VYkgtuFXdyPE9j0QG3JKk9izfeYhf/1MZfoSc/SdmlTO9atEujOSKI9LjHEjmNr+edVqhpJa6saVqBFStrnnUmcLf4M5IP5HkWjuKBr+NCi0/BPfIePg6rBMoDXqAhoUMOjRhJSlLSYjUwQkKYujxF6VZVBk7STwnIjlwd2sdWXvx1zBJVx07VkwsByhrowsQY/FrPNoHN5PXQTF1pI0bHkGZkOakmZXicNUxgej7WqOvwX9ZrC7NMvfimpQYOOTE4LPzDk7oI2FjPkmalUVrUx3iPQtgW/ov1GuCgR0nLpFq6UNEioSlCTMj8Tk/9m4QiaiDE4/H4roIvaWA9xgM58MiXB5Ru8HO5IWztnTWGUEk0MJFcXI/BPKOiIYDcLGOLfE2NthA17E5WgYHHdtGhS7VLjpBL8l6McItphEBaKrIxXgU=
      format: 1
    revision: 5
    summary: to protect
    time: "2027-01-10T00:40:32Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
      networkenforcer.kubewarden.io/spec: 4292baf9991072464fa5011ba6c82dd8
    name: deployment-web-egress-1
    namespace: stock
    resourceVersion: "342"
    uid: 8f49c74c-b48a-4edd-96e4-ac66f075a9b7
  spec:
    object:
      data: KLUv/WDVBY0TAKYiZiUQq1gHhn2zRsT2tfTRcHPzybZZUYHsAJFhhPHAQWECVFVVVcEMWwBaAF0ADmMSjGEcTLM0zAI5jLNsJcV0nnoOGB/ld9sKW6bsmJ7atRPPKGM3KO1NsVHgOE6RjgrL1sEX2bUNO8iJGwlAfAh41zy5VEUQ/dYRAh/pOKGHyxbGN/sJT/JWAhUGthU2sO393OlhP9JYapdzV12J4TwPtGhYAWlL9ES0LKAosSicxRfGHQlyIMardu3zPG9dxfnetZEW6Wws5875bvgifbJQeIoSJ3m3bE8x3NWw7cM37NqFKIfNn6BPlcHkBXTyVFGmcwUgN6BvaKa76oNBUhzSJw/JOU9i1UetdSd0UvIyIxflrlqXOp2UuSCmS0zg0ChTHWn79INIdz3qNgQQVt1GgGPZTrFFGlvuehRsaUe5AbUy7n1JbLB6CCC8K9qqppMbAt+CTHuSdpf0pxQZXrKq5PqXDP8DOvtBdtVde9ckXhRtIUUQhoMWyS18dN5tRVL88F1Ne9hSWMWAT1UrEpAiihDToxChwXfgAlQgMEJCGErz5sg39gSIZPICE75KNGyvALZEhWUHE8i+wH1EKiH3m2epKYMQBWSADQwtBsCJD7QNfAwNURdw9AwGQB8uQ0Ml/A4NUzDBHAx09Wh/S56Blq/BtHrYaBLkwFzRSd0JmL/9Wbp982ex0KzTiyh0gFbvh4OY8uHNNljPbEredTmQ5hA4OzBngPSBgi3eyDahLaJ4yhUW1hOyME7gW4AFLejdyH1xHTQQtijgtVXIUXBTjCDyw6mh5mtKgQU6relji64VeQvgiGWJ8BuIZpCNzSg=
      format: 1
    revision: 1
    summary: as found before the next change
    time: "2027-01-10T00:40:28Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:28Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
      networkenforcer.kubewarden.io/spec: c27232b1710170a58361e4b4f3896096
    name: deployment-web-egress-2
    namespace: stock
    resourceVersion: "344"
    uid: 8a7d1469-4c19-45c1-9719-17eb06ea4c4f
  spec:
    author: admin
    object:
      data: KLUv/WC7BRUSAJYeWiMwjdvFF1oLgc3tPdhbaLNn+1UKxqtmzBawRyE6vwcGDgYGOE0ATgBUAAxV+kVuuhRqd5bG31B7lI+bfTot3d+2z5AqrTD3OnLQtt/jzaBLG3SPKlUsRHyrkADaJSA3Xwo30ZNwZt4O5Meb8gx1KWwnnRdcXJ0CUdWcCvHLilwSBhDsF/J+xo8l/aomUyMQBTU1QpCgS1+z/vaoKqCx9L2jTg5Lp1XwjN01fobOD9uGcZQP65dso2RooaqpUrI/8NIwZXkY0EkaQ19+qrTBsVgMYzFMAqNYFMziWDCLFyFQ+ODlPlXM0odRE+xrt8CSexb9vlSIwwjPD76vysGGWkOq5sQhVhIapkyatghgqDmZc6qELcZd5KN1c0oTiAJ79Czyl+sOdAoyzEneWHKWTS9kqWnOHBcyS166c1RN5lFLVcqNNbs0mEDzcAaaY2naQveSm04R2ghWpWA6vcgbDEfj8Ug891CBBVUgIEJCnErzXkHidgSIjOQFJnyVaEhXAWyJCqsdvBD7OpMjAAm53zxLjTIQIoQMcIOhtQCo6YGWgVeNIfIFqgjB9YEYLg2V8FszTOEExudGPVwuXvExuvnt4Fw3ilbSH45gSRSQzaEeSfRpuTQULvdYX84zGUnYWnjoKiPmEgPwzKb8XRcDaQyBw4BQXEjfKNjujewJbRDFU65QWArP4hUCFQIstoHOqrgGhr0C4YWCWVsP+Ug3JREY3z04lpspYAu+Wxtecrf6tEiIgQ4sFXax92sgGwtR
      format: 1
    revision: 2
    summary: to monitor
    time: "2027-01-10T00:40:28Z"
    verb: promote
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
      networkenforcer.kubewarden.io/spec: c27232b1710170a58361e4b4f3896096
    name: deployment-web-egress-3
    namespace: stock
    resourceVersion: "356"
    uid: 3c6bfa7a-94fa-4456-99c2-e1bac8bc32e7
  spec:
    author: admin
    object:
      data: KLUv/WAQCD0XAIblbSUgjbgBoBL6Um5lW7Wx5dIqLvrjY5zRE8BWH9Bvf8hDFBAQkKEBYgBhAGUAPG2lrJHUGfKDMm1oOBKjkBjmwTRLwyyQwzgqabT2JVvvAfv9sjetSLq/bp8tZUppr2rHgduuIt4MKqmDL6JMm4WI1TYSgH4JyM53wtMVSTg3bwpyxHvyDFVS2E86L7y4Wgn97VHZs5D0vaNWHCStSATa2J/jZ+gcaTs1jpJ5lhFRD7SPwyyO4cbyQE2xQJBrLIrGPYxdKN61eLj51ZJdmUZav2wbJVsLlU2Vkv2Bl4kny0O2KF1Fdiqp1U4tjr+t9iir1Xuo0OBLcAx9uYK4uhAmfPDy4dUCVb8Flrxv1+9LHaAY4fnB95U92JZrS9mEOETKY+IJZHLOo2ATMudUCV2Mu8iG66hsTrX4JUUuCQOI9mt5f+OKE/qVQaY6BhTYVIfAQyWtugVzQmYfyGWPWLHOoaJGEjEcL93Lqe8pAY7da+xWAhlQYL++Xf5ynYKPQaY9iS9kCZuTc+a4kDnhpT9K2VSm7Nq0y6IxpgYVOWiZnML3kp1WorUR3LRSXV7gWOIsp44aUfQ4iSh4oGEpQ0qJDGkKkkqlMTBCQhRCuwNgfYSSYQiBIWdSCy9GNYIrMxcb9AoPQIy4vgiS8urqPrc43HRcbxQ6cxb4mnPVA9vQiD9g6gOmXe91FmsV1I2/MIRFOgl48lVFT48C2BDDsosR2dO2Q25C9oNfigvCOGiEE85VoEA9LcMoJMU2JnV5sGA2Qz47XIMSLjMfIpoRhDmQMag0QYR9Uyoo9GLqFAODXXw5hZdA5u1H0ecDRTMbMZ4EYSl0RZlsI3x5wmhiYrbhUysrtohwHrKXfO9yoD2Em2P+cPpGa7sXZpHOPYT+mA2FPCnvLvFGsOBe/1jaRbiuwohfZ6AqrRBQdJfjRfJUL3R+U6R9D01L2pG8+wNeIOhanBDyiC2EDR0ubkDK4SUVMKJC9hCq
      format: 1
    revision: 3
    summary: listed traffic of a recording
    time: "2027-01-10T00:40:30Z"
    verb: learn
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:30Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
      networkenforcer.kubewarden.io/spec: 9197ac322eb56ebf93b89607c08b8c62
    name: deployment-web-egress-4
    namespace: stock
    resourceVersion: "358"
    uid: 59d1bd96-8714-4758-a20d-8f0418f9ed2c
  spec:
    author: admin
    object:
      data: KLUv/WCLB90VAMZkbCUgjbgBoBL/Um5lW7+z5dIqLvrjRs1YN4RWH9BHf8hDFBAQkKEBYABgAGMAUFkTqXPkB2Xa4FBEzCJiGAjTLA2zPApGoZFKan8y9SCx3y9700qk++v2mVKmlPZgHxi4bSjxZtBIXXwSZdoshITbWAD9EpGd74SlSpJwbt5TZIn35DlqpLHfdF54crUSzGFE+t5SKw6RVqIBbezP8XN0lrSVGsvJONuAJudZR8EsjmHH4jxtsTyPcyyLxjmNZSxexXC4edWTXZlKWv9sKydTG5VdOif7Ay8ST5aPTFEaSnYaKdU+LY6/qXY5IUsby/BhWCFM2OAnE+nHqgVgvwW23rfq96c+JkZ4fvB9ZS825ZpSdkUcJAUi8SQiuYbCWbArcl2Xzuik3GU6XEtl16UU/6TMJVEA0X4p728MOaFfWeTSg4cCu/RAAKKRwm797VID19VYkYcCe/Wt8p/rU3wsMnCruFQDghjOB/A0tWf5RrbYJTlnlhuZE376m5RdypRdk3ZhtIbkmCD3LJLT+H6y04qkNoKVNU0rsJrPYidwbDlPqSEHBDmKBATfR4UWX4Lj6AFpoCGpU0qN1GgKkkqlMTBCQhjC85BkF5QI7BUp8OSrHD2SyguKOEa6AUtbd/KYhSE8wROxEZwwdEBKgI6xFBazEnmqHi4shRfCZGToFqbFAEc+WodrIJlXJ+pSu2f8hb6ivHkB3mUNEZhVABd4M+gz66W12RMX8SZUuPmXgMPWP5zUSxAx75msbX9tY7txnqThXtjMhcFN8NEJozWJWQGAIj1hzQb2mqX8rZnR1IHrzgIfyq4oAp9sDe3s6WwmyEc2MPiJTHfJtwOLN/iLetdAfTUQvc5gVqqwUHQV4yM80icmr1XcuqfGpe9N3v2BrAhenxNCnpgC2NXx4iYlHy6pgBQVsodZBQ==
      format: 1
    revision: 4
    summary: allowed v19f2da4e
    time: "2027-01-10T00:40:30Z"
    verb: allow
- apiVersion: networkenforcer.kubewarden.io/v1alpha1
  kind: WorkloadNetworkPolicyRevision
  metadata:
    creationTimestamp: "2027-01-10T00:40:31Z"
    generation: 1
    labels:
      networkenforcer.kubewarden.io/history: c219bdb228e749ddcbe930f0965e64f0
      networkenforcer.kubewarden.io/spec: c50d9a742e9054e763534475ab33010b
    name: deployment-web-egress-5
    namespace: stock
    resourceVersion: "370"
    uid: fd16398b-2d59-4b02-9928-a2015ce3ea7d
  spec:
    author: admin
    object:
      data: KLUv/WDWB70WAObmcCQgjegB4Bi/aW5Jg+3Mwu3OltbwGmf0BIGNB/TbH3ytEkIAQqxkAGYAaQAPZWGLwhxGYbbtnPhpT/DR7nbVpUqjYSzNtvX+iNl7V+00Svj8MkbeSVt+fvw97doJByWJcPBYShGXDdv2RRjZtQtHTImXCkBCReznLGmIiii8ncsodsSl5Dtu2ygh9WaAk3cSbSeNYF07fP0dvSOOIdeTKg03nqhxuGEU9pR2sMZxC+Y4z8EWy2sazFhAatc+jKadU5K279qIk08dT9oTR9oO0QxqCfvY04SUZr9tO0mP2OuXk/QpNcTSLqatd2yIXevgYJqyaIoSTktUgqQPniptP1JSQJKQoSv4jnp+ugNRJ3xDOP+ufddPTrsq5GFOPKCWQKDXYJrFqpBa69L45mRGHU/OXbXu1E8nKFMYRLjnyeW7llpB/i5IXYSBhVUXQeCxbSXp5EufuxpG23c5d/IQtS4VpEpMRZ4az8NoPqCjaGChnXpH+VP2KMIVFQcr59jVqtDz7smxW+Gpw2hX3bX9HMSM4RqQI3qew6C3ET7tt5M5sUTvWtxOJMp3LbBqL3hdeVNIPo7naRjFI8GPCy5ChdfRuaVsoCElUwoZsRkpSApSzRgwAkIIQ1g3kGQXlBDQIqc6DQ2QJEDH+J2Wso6M6LO9DAqDKNOvOvQKUjIbYrDsLIfswNNhhELwg18qyoXJ0NAtTAvBHPFoEdSEfF4ciRe3Q8a/yJeUbFjCj+yhAnOFMIw3Rv4SXtufbdQF19F+YPMhBoMFPjyN/wHHzBtZG/zKZmzCeRKFc3Ezis4dwOejrGWJbQCYJD0RYAb2mKH0cZPRNMOr7gINZrdohZ9tCVU2Ke4TzlMmPOSJPIpTbwoW2u9vNS6ButcgvKIA12wQUHOXYiK/qR82X7MoO8Qbl99LnvtOWSS5wByxRNiNN9CR6xtIeMARZcxBsaXZxUG4fmRjrwo=
      format: 1
    revision: 5
    summary: to protect
    time: "2027-01-10T00:40:31Z"
    verb: promote
kind: List
metadata:
  resourceVersion: ""
