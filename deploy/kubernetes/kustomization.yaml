# kubectl apply -k deploy/kubernetes
# README.md says what to prepare, and how to change this from a directory of your own.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - nodes.yaml
  - services.yaml
  - network.yaml
  - drill.yaml
  - certificates.yaml # needs cert-manager

configMapGenerator:
  # A change of this file restarts the nodes, one after the other.
  - name: quorate
    envs: [quorate.env]

images:
  - name: quorate
    newName: quorate
    newTag: local
