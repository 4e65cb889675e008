# Runs nightly.sh in Kubernetes. The pod needs two free cores. From your project's directory:
#   kubectl create secret generic etcd-nightly --from-literal WEBHOOK=https://chat.example.com/hooks/SECRET
#   kubectl apply -f volume.yaml -f cronjob.yaml
#   kubectl wait --for condition=Ready --timeout 5m pod etcd-nightly-files
#   kubectl cp . etcd-nightly-files:/job && kubectl delete pod etcd-nightly-files
#   kubectl create job --from cronjob/etcd-nightly first    # runs it now
apiVersion: batch/v1
kind: CronJob
metadata: { name: etcd-nightly }
spec:
  schedule: 17 2 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: nightly
              image: node:22
              command: [sh, -c, cd /job && npm ci && exec ./nightly.sh]
              envFrom: [{ secretRef: { name: etcd-nightly } }] # WEBHOOK, REPORT_URL
              resources: { requests: { cpu: '2', memory: 4Gi } }
              volumeMounts: [{ name: job, mountPath: /job }]
          volumes: [{ name: job, persistentVolumeClaim: { claimName: etcd-nightly } }]
