apiVersion: batch/v1
kind: Job
metadata: {name: dump, namespace: shop}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: dump
        image: example.com/dump:1
        env: [{name: DATABASE_URL, value: "postgres://db:5432/shop"}]
