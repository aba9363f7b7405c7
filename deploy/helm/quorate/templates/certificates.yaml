{{- if not .Values.peerTls.existingSecret }}
{{- $name := include "quorate.name" . }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-peer-ca
spec:
  isCA: true
  commonName: quorate cluster CA
  secretName: {{ $name }}-peer-ca
  duration: 87600h # ten years
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    # With the same key, old and new certificates of the CA and of nodes fit together while they are renewed.
    rotationPolicy: Never
  issuerRef: { name: {{ $name }}-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-peer-ca
spec:
  ca: { secretName: {{ $name }}-peer-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-peer-tls
spec:
  commonName: quorate node
  dnsNames: ["*.{{ $name }}-nodes"]
  secretName: {{ $name }}-peer-tls
  duration: 2160h # 90 days
  renewBefore: 720h # 30 days
  usages: [digital signature, server auth, client auth]
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
  issuerRef: { name: {{ $name }}-peer-ca, kind: Issuer }
{{- end }}
