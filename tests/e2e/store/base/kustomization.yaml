resources: [store.yaml]
configMapGenerator:
- {name: proxy, files: [haproxy.cfg]}
