# A CronJob that backs up the cluster in messenger.yaml to an S3-compatible store every night. Use it if the nodes must not have the
# backup store's credentials; otherwise configure [backup] on the nodes. See docs/operating/kubernetes.md.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: messenger-backup
  labels: { app: messenger-backup }
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          # The NetworkPolicy requires the messenger-operator label for access to the admin port.
          labels: { app: messenger-backup, messenger-operator: "true" }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: messenger   # the same image as in messenger.yaml
              args: ["backup", "create", "--files", "s3://BUCKET/messenger"]
              env:
                - { name: MESSENGER_ADMIN, value: "https://messenger-0.messenger:7601,https://messenger-1.messenger:7601" }
                - { name: MESSENGER_CA, value: /etc/messenger-tls/ca.pem }
                - { name: MESSENGER_CREDENTIAL_FILE, value: /etc/messenger-backup/credential }
              # AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, and AWS_ENDPOINT for a store other than AWS.
              envFrom:
                - secretRef: { name: messenger-backup-store }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: credential, mountPath: /etc/messenger-backup, readOnly: true }
                - { name: tls, mountPath: /etc/messenger-tls/ca.pem, subPath: ca.pem, readOnly: true }
          volumes:
            - name: credential
              secret: { secretName: messenger-backup, defaultMode: 0440 }
            - name: tls
              secret: { secretName: messenger-tls, defaultMode: 0440, items: [{ key: ca.pem, path: ca.pem }] }
