# The URL that clients use. It becomes the issuer of tokens when the cluster is created. Required.
baseUrl: ""

# Addresses of your ingress controller. Without them, all users share one address for rate limits.
trustedProxies: []

# Name of a Secret with the keys `master-key` and `admin-password`. The chart does not create it, so that neither an upgrade
# nor `helm uninstall` can lose the master key.
existingSecret: quorate

image:
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3
# Number of nodes that create the cluster. Never change it afterwards: further replicas join by themselves.
initialReplicas: 3

# Further settings, as QUORATE_* variables. A change restarts the nodes one at a time.
settings: {}
# Further sources of variables, such as a Secret with the keys of a bucket.
envFrom: []
extraVolumes: []
extraVolumeMounts: []

resources:
  requests: { cpu: 500m, memory: 512Mi }
  # The numbers of threads and of script workers, and the memory budget, follow from the limits.
  limits: { cpu: "4", memory: 1Gi }

persistence:
  size: 10Gi
  # The default is the cluster's default class.
  storageClassName: ""

# With `false`, nodes may share a machine, and its loss can stop the cluster.
requireSeparateMachines: true
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

serviceAccount:
  # For example, the role that may write backups.
  annotations: {}

peerTls:
  # A Secret with `ca.crt`, `tls.crt` and `tls.key`. Without it, cert-manager issues the certificates.
  existingSecret: ""

ingress:
  enabled: false
  className: ""
  annotations: {}
  # A Secret with the certificate for the host of `baseUrl`.
  tlsSecret: ""

networkPolicy:
  enabled: true
  # The namespace that may read metrics.
  monitoringNamespace: monitoring
  # HTTPS, SMTP, LDAP, a forward proxy and OTLP.
  egressPorts: [443, 465, 587, 389, 636, 3128, 4318]

# Needs the Prometheus operator.
podMonitor:
  enabled: false

# Restores the newest backup in a pod of its own. Needs QUORATE_BACKUPS_PLACE in `settings`.
drill:
  enabled: false
  schedule: "0 4 * * 1"
  # Three times the size of a backup.
  workSpace: 10Gi
