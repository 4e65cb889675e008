# A run from a pod that has the rights of rights.yaml and no others: `kubectl logs job/crucible`.
apiVersion: batch/v1
kind: Job
metadata: { name: crucible }
spec:
  backoffLimit: 0
  template:
    spec:
      serviceAccountName: crucible
      restartPolicy: Never
      # Time to heal, and to remove the keys of the run.
      terminationGracePeriodSeconds: 120
      containers:
        - name: crucible
          image: raft-crucible/kubectl:0.1.0 # see Dockerfile
          args: [chaos, kill, partition, network, --target, 'cluster:etcd-pods', --own]
          env: [{ name: HOME, value: /tmp }] # for the cache of kubectl
          resources: { requests: { cpu: 500m } }
          securityContext:
            runAsUser: 65534
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
