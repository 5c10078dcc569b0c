apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: applicationnetworkpolicies.networking.k8s.aws}
