# Backs up the cluster of statefulset.yaml every night. Build the image from the Dockerfile in this directory.
#
#   queue token backup admin > backup.token                 # then give the nodes the new access.txt: see statefulset.yaml
#   kubectl create secret generic raftqueue-backup --from-file=backup.token
#   kubectl apply -f backup-cronjob.yaml
#
# For another cluster, change the server and the secret with the CA certificate.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: raftqueue-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 20Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: raftqueue-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never
          securityContext:
            runAsUser: 10001
            runAsNonRoot: true
            fsGroup: 10001
          containers:
            - name: backup
              image: raftqueue:0.9.0
              args: ["backup", "/backups", "--keep=14"]
              env:
                - name: RAFTQUEUE_SERVER
                  value: raftqueue:3000
                - name: RAFTQUEUE_CA
                  value: /tls/ca.crt
                - name: RAFTQUEUE_TOKEN_FILE
                  value: /secret/backup.token
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: secret, mountPath: /secret, readOnly: true}
                - {name: tls, mountPath: /tls, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: raftqueue-backups}
            - name: secret
              secret: {secretName: raftqueue-backup}
            - name: tls
              secret:
                secretName: raftqueue-tls
                items: [{key: ca.crt, path: ca.crt}]
