# Who may reach the nodes, and whom they may reach.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: quorate
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: quorate }
  policyTypes: [Ingress, Egress]
  # Use port numbers: with OVN-Kubernetes, as on OpenShift, a rule with a port's name admits every port.
  ingress:
    - ports: [{ port: 8080 }]
    - ports: [{ port: 8090 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: quorate }
    # Metrics for Prometheus in the namespace `monitoring`, and readiness for rollouts.
    - ports: [{ port: 9090 }]
      from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
        - podSelector:
            matchLabels: { app.kubernetes.io/name: quorate-rollout }
    # The gRPC port trusts what its callers say about a request, so label only namespaces that have nothing but gateways.
    - ports: [{ port: 9001 }]
      from:
        - namespaceSelector:
            matchLabels: { quorate-gateways: "true" }
  egress:
    - ports: [{ port: 8090 }]
      to:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: quorate }
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    # The DNS pods of OpenShift.
    - ports: [{ port: 5353, protocol: UDP }, { port: 5353, protocol: TCP }]
    # The port in `kubectl -n default get endpointslice kubernetes`. A node that stops reads `replicas` there.
    - ports: [{ port: 6443 }]
    # Remove the ports that you do not use, and add those of other servers that scripts and clients name.
    - ports:
        - port: 443 # identity providers, key sets, back-channel logout, signals, S3
        - port: 465 # SMTP over TLS
        - port: 587 # SMTP with STARTTLS
        - port: 389 # LDAP with StartTLS
        - port: 636 # LDAPS
        - port: 3128 # forward proxy
        - port: 4318 # OTLP over HTTP
