# The volume of cronjob.yaml, and a pod that holds it for ten minutes, to install the job.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: etcd-nightly }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 8Gi } }
---
apiVersion: v1
kind: Pod
metadata: { name: etcd-nightly-files }
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  containers:
    - name: files
      image: node:26
      command: [sleep, '600']
      volumeMounts: [{ name: job, mountPath: /job }]
  volumes: [{ name: job, persistentVolumeClaim: { claimName: etcd-nightly } }]
