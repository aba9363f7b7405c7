# Restores the newest backup once a week, in a pod of its own: in a node's pod, it would exceed the memory limit.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: quorate-drill
spec:
  # Set this to false when QUORATE_BACKUPS_PLACE names a bucket.
  suspend: true
  schedule: "0 4 * * 1"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels: { app.kubernetes.io/name: quorate-drill }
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
            - name: drill
              image: quorate
              args: [backups, drill, --work-dir, /var/lib/quorate]
              env: [{ name: QUORATE_NODE_ID, value: "1" }]
              envFrom:
                - configMapRef: { name: quorate }
              resources:
                requests: { cpu: 500m, memory: 512Mi }
                limits: { cpu: "4", memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: data, mountPath: /var/lib/quorate }
                - { name: secrets, mountPath: /etc/quorate/secrets, readOnly: true }
                - { name: peer-tls, mountPath: /etc/quorate/peer-tls, readOnly: true }
          volumes:
            # Three times the size of a backup.
            - name: data
              emptyDir: { sizeLimit: 10Gi }
            - name: secrets
              secret: { secretName: quorate, defaultMode: 0440 }
            - name: peer-tls
              secret: { secretName: quorate-peer-tls, defaultMode: 0440 }
