# A visitor uses a cache and a database through a proxy.
apiVersion: apps/v1
kind: Deployment
metadata: {name: visitor}
spec:
  selector: {matchLabels: {app: visitor}}
  template:
    metadata: {labels: {app: visitor}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      containers:
      - name: main
        image: localhost/servers:local
        command: [/agnhost, pause]
        env: [{name: PROXY_HOST, value: proxy}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: proxy}
spec:
  selector: {matchLabels: {app: proxy}}
  template:
    metadata: {labels: {app: proxy}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      volumes: [{name: settings, configMap: {name: proxy}}]
      containers:
      - name: main
        image: localhost/servers:local
        command: [/bin/haproxy, -f, /settings/haproxy.cfg]
        volumeMounts: [{name: settings, mountPath: /settings}]
        readinessProbe: {tcpSocket: {port: 3306}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: proxy}
spec: {selector: {app: proxy}, ports: [{name: cache, port: 11211}, {name: sql, port: 3306}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cache}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      containers:
      - name: main
        image: localhost/servers:local
        command: [/bin/memcached, --threads=1]
        readinessProbe: {tcpSocket: {port: 11211}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: cache}
spec: {selector: {app: cache}, ports: [{port: 11211}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      volumes: [{name: data, emptyDir: {}}]
      containers:
      - name: main
        image: localhost/servers:local
        command: [/bin/mariadbd, --no-defaults, --datadir=/data, --tmpdir=/data, --socket=/data/socket, --skip-grant-tables, --skip-name-resolve, --skip-innodb, --default-storage-engine=Aria]
        volumeMounts: [{name: data, mountPath: /data}]
        readinessProbe: {tcpSocket: {port: 3306}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 3306}]}
