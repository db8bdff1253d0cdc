# This job fails unless every shard of shards.yaml has a result and has passed.
apiVersion: batch/v1
kind: Job
metadata: {name: outboxtest-join}
spec:
  completions: 1
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: join
          image: my-outbox-test
          env: [{name: RESULTS, value: /results}]
          command: [sh, -c]
          args:
            - outboxtest merge "$RESULTS"/shard-* --out "$RESULTS/whole" --html "$RESULTS/report.html"
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - {name: results, persistentVolumeClaim: {claimName: outboxtest-results}}
