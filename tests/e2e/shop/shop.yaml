# nginx behind a node port.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      nodeSelector: {kubernetes.io/hostname: node-1}
      containers:
      - name: main
        image: localhost/shop:local
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2, timeoutSeconds: 10}
        command:
        - sh
        - -c
        - |
          cat >/tmp/nginx.conf <<END
          daemon off; master_process off; pid /tmp/pid; error_log stderr;
          events {}
          http {
            access_log off;
            client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
            server { listen 8080; location / { proxy_pass http://api; } }
          }
          END
          until nginx -e stderr -c /tmp/nginx.conf; do sleep 1; done
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
---
# It has a pool of two connections to the database, and calls the cache and an outside server.
apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      nodeSelector: {kubernetes.io/hostname: node-2}
      containers:
      - name: main
        image: localhost/shop:local
        env: [{name: PGHOST, value: db}]
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2, timeoutSeconds: 10}
        command:
        - sh
        - -c
        - |
          until psql -c 'SELECT 1'; do sleep 1; done
          for session in 1 2; do
            while sleep 3; do echo 'SELECT 1;'; done | PGAPPNAME=pool psql >/dev/null &
          done
          echo 'hello from api' >/tmp/index.html
          httpd -p 8080 -h /tmp
          while sleep 2; do
            redis-cli -h cache incr orders >/dev/null
            nc -w 2 api.example.test. 8099 -e true
          done
---
apiVersion: v1
kind: Service
metadata: {name: api}
spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
---
# It listens for notifications, and sends nothing until a line is written to /tmp/input. No manifest
# names its server.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      nodeSelector: {kubernetes.io/hostname: node-2}
      containers:
      - name: main
        image: localhost/shop:local
        readinessProbe: {exec: {command: [grep, -q, LISTEN, /tmp/output]}, periodSeconds: 3, timeoutSeconds: 10}
        command:
        - sh
        - -c
        - |
          server=$(echo ZGI= | base64 -d)
          until psql -h "$server" -c 'SELECT 1'; do sleep 1; done
          mkfifo /tmp/input
          exec 3<>/tmp/input
          echo 'LISTEN jobs;' >&3
          PGAPPNAME=listener exec psql -h "$server" <&3 >/tmp/output
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 1000}
      nodeSelector: {kubernetes.io/hostname: node-1}
      volumes: [{name: data, emptyDir: {}}]
      containers:
      - name: main
        image: localhost/shop:local
        readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2, timeoutSeconds: 10}
        volumeMounts: [{name: data, mountPath: /data}]
        command:
        - sh
        - -c
        - |
          # In /bin, they would look for their modules in /lib.
          cp /bin/initdb /bin/postgres /data
          PATH=/data:$PATH
          initdb --pgdata=/data/db --auth=trust --no-sync --no-locale
          echo 'host all all all trust' >>/data/db/pg_hba.conf
          echo 'CREATE DATABASE app' | postgres --single -D /data/db postgres
          exec postgres -D /data/db -k /tmp -h 0.0.0.0 -c fsync=off -c shared_buffers=16MB -c jit=off
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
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
      nodeSelector: {kubernetes.io/hostname: node-1}
      containers:
      - name: main
        image: localhost/shop:local
        readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 2, timeoutSeconds: 10}
        command:
        - sh
        - -c
        - |
          exec redis-server --protected-mode no --save ''
---
apiVersion: v1
kind: Service
metadata: {name: cache}
spec: {selector: {app: cache}, ports: [{port: 6379}]}
---
# It does not run while the agent learns.
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: 0 3 29 2 *
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: report}}
        spec:
          restartPolicy: OnFailure
          securityContext: {runAsUser: 1000}
          containers:
          - name: main
            image: localhost/shop:local
            env: [{name: DATABASE_URL, value: "postgres://db:5432/app?connect_timeout=10"}]
            command: [psql, $(DATABASE_URL), -c, SELECT 1]
