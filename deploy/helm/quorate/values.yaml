# The URL that clients use. It becomes the issuer of tokens when the cluster is created. Required.
baseUrl: ""

# Addresses of your ingress controller. Without them, all users share one address for rate limits.
trustedProxies: []

# Name of a Secret with the keys `master-key` and `admin-password`. The chart does not create it, so that neither an upgrade
# nor `helm uninstall` can lose the master key.
existingSecret: quorate

image:
  # The chart of a release names the image of that release. With the chart of a checkout, name an image that you have built.
  repository: quorate
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

replicas: 3
# Number of nodes that create the cluster, if there are that many replicas. Never change it afterwards: further replicas join
# by themselves. With fewer replicas, the nodes list only each other, so a change of `replicas` then restarts them. Grow such a
# release with Helm, and not with `kubectl scale`: a node 1 that lists no other creates a new cluster if it loses its volume.
initialReplicas: 3

rollout:
  # A Deployment replaces outdated pods only while the others have a quorum, and nodes leave the cluster when `replicas` is
  # lowered. Both need a Role.
  enabled: true
  # How the StatefulSet's controller is kept from replacing pods. `Partition` can be applied to any installed release, but needs
  # more rights than the role `admin` of a namespace has. For `OnDelete`, see "Required rights" in the README.
  strategy: Partition
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { cpu: 500m, memory: 64Mi }

# Further settings, as QUORATE_* variables. A change restarts the nodes one at a time. They are part of the pod template, so put
# secrets into `envFrom`.
settings: {}
# Further sources of variables, such as a Secret with the keys of a bucket. They take precedence over `settings`.
envFrom: []
extraVolumes: []
extraVolumeMounts: []

resources:
  requests: { cpu: 500m, memory: 512Mi }
  # The numbers of threads and of script workers, and the memory budget, follow from the limits.
  limits: { cpu: "4", memory: 1Gi }

persistence:
  # To change it later, see "Larger volumes" in the README.
  size: 10Gi
  # The default is the cluster's default class.
  storageClassName: ""

# With `false`, nodes may share a machine, and its loss can stop the cluster.
requireSeparateMachines: true
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
# Further labels of all pods.
podLabels: {}
# The user and group of all pods. With `auto`, the platform must assign them, as OpenShift does.
userId: 10001
# Mounts the token of the nodes at the usual path, for QUORATE_KUBERNETES_API_SERVER.
automountServiceAccountToken: false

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

gateways:
  grpc:
    # Serves Envoy's checks over gRPC, on port 9001.
    enabled: false
    # Who may reach that port, as peers of a NetworkPolicy. List only gateways: the port trusts what they say about a request.
    # Example: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: envoy-gateway-system } } }]
    from: []

networkPolicy:
  enabled: true
  # The namespace that may read metrics.
  monitoringNamespace: monitoring
  # HTTPS, SMTP, LDAP, a forward proxy and OTLP.
  egressPorts: [443, 465, 587, 389, 636, 3128, 4318]
  # The port in `kubectl -n default get endpointslice kubernetes`. A node that stops reads `replicas` there.
  apiServerPort: 6443
  # Further egress rules, as in a NetworkPolicy. `[{}]` allows all egress, and keeps the restrictions of ingress.
  # Example, for DNS pods on a port other than 53 or 5353: [{ ports: [{ port: 8053, protocol: UDP }, { port: 8053 }] }]
  egress: []

# Needs the Prometheus operator.
podMonitor:
  enabled: false

# Restores the newest backup in a pod of its own. Needs QUORATE_BACKUPS_PLACE in `settings`.
drill:
  enabled: false
  schedule: "0 4 * * 1"
  # Three times the size of a backup.
  workSpace: 10Gi
