namespace: store
resources: [../base]
