{{- if .Values.networkPolicy.enabled }}
# Who comes in: anybody to the API, which asks for tokens, and to the nodes' ports, which
# ask for certificates (write the addresses of the other sites where they are known). Out:
# names, the other nodes, issuers and data; the node itself refuses private addresses.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: https}
        - {port: gossip-tcp}
        - {port: gossip-udp, protocol: UDP}
        - {port: raft}
  egress:
    - ports:
        - {port: 53}
        - {port: 53, protocol: UDP}
    - to:
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}   # where clouds keep credentials
        - ipBlock: {cidr: "::/0", except: ["fe80::/10"]}
        - namespaceSelector: {}   # all pods: Cilium matches none by an ipBlock
{{- if .Values.networkPolicy.cilium }}
---
# Under Cilium, an ipBlock doesn't match an API server on the cluster's machines either.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  endpointSelector: {matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}}}
  egress:
    - toEntities: [kube-apiserver]
{{- end }}
{{- end }}
