# This job runs a sweep on four pods. join.yaml then gives the verdict.
# Both need an image with outboxtest, your service and outbox.yaml in /outbox, and an empty ReadWriteMany volume claim named outboxtest-results.
# Our tests run their scripts, but not on a real cluster.
apiVersion: batch/v1
kind: Job
metadata: {name: outboxtest-shards}
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  backoffLimit: 2
  activeDeadlineSeconds: 14400
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: shard
          image: my-outbox-test
          env: [{name: RESULTS, value: /results}]
          command: [sh, -c]
          # A verdict must not restart the pod. The job in join.yaml reports the verdict.
          args:
            - |
              shard=$((JOB_COMPLETION_INDEX + 1))
              outboxtest run outbox.yaml --shard "$shard/4" --depth 2 --explore 2h --seed 1 --out "$RESULTS/shard-$shard" || [ $? -le 2 ]
          resources:
            limits: {cpu: 2, memory: 8Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
            - {name: servers, mountPath: /dev/shm}
      volumes:
        - {name: results, persistentVolumeClaim: {claimName: outboxtest-results}}
        - {name: servers, emptyDir: {medium: Memory}}
