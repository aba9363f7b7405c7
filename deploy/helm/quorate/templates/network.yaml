{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  # Use port numbers: with OVN-Kubernetes, as on OpenShift, a rule with a port's name admits every port.
  ingress:
    - ports: [{ port: 8080 }]
    - ports: [{ port: 8090 }]
      from:
        - podSelector:
            matchLabels: {{- include "quorate.selector" . | nindent 14 }}
    - ports: [{ port: 9090 }]
      from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: {{ .Values.networkPolicy.monitoringNamespace | quote }} }
        {{- if include "quorate.rollout.enabled" . }}
        - podSelector:
            matchLabels: {{- include "quorate.rollout.selector" . | nindent 14 }}
        {{- end }}
    {{- /* A rule with an empty `from` would admit every caller. */}}
    {{- $gateways := dig "gateways" "grpc" "from" list .Values.AsMap }}
    {{- if and $gateways (include "quorate.grpc.port" .) }}
    - ports: [{ port: {{ include "quorate.grpc.port" . }} }]
      from: {{ toJson $gateways }}
    {{- else if dig "gateways" "grpc" "enabled" false .Values.AsMap }}
    {{- fail "gateways.grpc.enabled needs gateways.grpc.from: list the gateways that may reach the gRPC port" }}
    {{- end }}
  egress:
    - ports: [{ port: 8090 }]
      to:
        - podSelector:
            matchLabels: {{- include "quorate.selector" . | nindent 14 }}
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
        # The DNS pods of OpenShift.
        - { port: 5353, protocol: UDP }
        - { port: 5353, protocol: TCP }
        {{- if include "quorate.rollout.enabled" . }}
        - { port: {{ dig "networkPolicy" "apiServerPort" 6443 .Values.AsMap }} }
        {{- end }}
        {{- range .Values.networkPolicy.egressPorts }}
        - { port: {{ . }} }
        {{- end }}
    {{- range .Values.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
