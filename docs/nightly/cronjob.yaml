# Runs a night in Kubernetes. The pod needs two free cores, and the claim that holds your backups.
# From your project's directory, with the etcd and etcdutl of your version in its folder `etcd`:
#   kubectl create secret generic etcd-nightly --from-literal WEBHOOK=https://chat.example.com/hooks/SECRET
#   kubectl apply -f volume.yaml -f cronjob.yaml
#   kubectl wait --for condition=Ready --timeout 5m pod etcd-nightly-files
#   kubectl cp . etcd-nightly-files:/job && kubectl exec etcd-nightly-files -- npm ci --prefix /job
#   kubectl delete pod etcd-nightly-files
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
          # A night that is stopped posts at once, and then needs this time to store its results.
          terminationGracePeriodSeconds: 90
          containers:
            - name: nightly
              image: node:26
              workingDir: /job
              # The night must be the first process, because npx does not pass SIGTERM on to it.
              command:
                - sh
                - -c
                - exec node_modules/.bin/crucible nightly etcd:etcd/etcd --name prod --etcd-flags "$FLAGS" --backup /backups --observe "$MEMBERS" --memory-limit 4GiB --minutes 240
              env:
                - { name: FLAGS, value: --snapshot-count=10000 --quota-backend-bytes=8589934592 }
                # These are the client addresses of your cluster. --memory-limit is the memory of each.
                - { name: MEMBERS, value: '10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379' }
              envFrom: [{ secretRef: { name: etcd-nightly } }] # WEBHOOK
              resources: { requests: { cpu: '2', memory: 4Gi } }
              volumeMounts:
                - { name: job, mountPath: /job }
                - { name: backups, mountPath: /backups, readOnly: true }
          volumes:
            - { name: job, persistentVolumeClaim: { claimName: etcd-nightly } }
            - { name: backups, persistentVolumeClaim: { claimName: etcd-backups, readOnly: true } }
