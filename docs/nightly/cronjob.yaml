# Runs a night in Kubernetes. The pod needs two free cores, and the claim that holds your backups.
# From your project's directory, with the etcd and etcdutl of your version in its folder `etcd`:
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
      activeDeadlineSeconds: 18000
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: nightly
              image: node:22
              workingDir: /job
              command:
                - sh
                - -c
                - npm ci && exec npx --no -- crucible nightly etcd:etcd/etcd --name prod --etcd-flags "$FLAGS" --backup /backups --minutes 240
              env: [{ name: FLAGS, value: --snapshot-count=10000 --quota-backend-bytes=8589934592 }]
              envFrom: [{ secretRef: { name: etcd-nightly } }] # WEBHOOK
              resources: { requests: { cpu: '2', memory: 4Gi } }
              volumeMounts:
                - { name: job, mountPath: /job }
                - { name: backups, mountPath: /backups, readOnly: true }
          volumes:
            - { name: job, persistentVolumeClaim: { claimName: etcd-nightly } }
            - { name: backups, persistentVolumeClaim: { claimName: etcd-backups, readOnly: true } }
