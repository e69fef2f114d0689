{{- if .Values.sessions.enabled }}
# What the node needs to run sessions as jobs of this cluster (executors: [kubernetes]).
# The node's pod logs in with this account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
automountServiceAccountToken: false       # the node's pod says it for itself
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, list, watch, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch, delete]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}         # shells, and measured usage
  - {apiGroups: [""], resources: [events], verbs: [list, watch]}            # why a job gets no pod
  - {apiGroups: [""], resources: [resourcequotas], verbs: [list]}           # how much there is
  - {apiGroups: [""], resources: [limitranges], verbs: [list]}              # how much one pod may have
  - {apiGroups: [kueue.x-k8s.io], resources: [workloads], verbs: [list]}    # why a job waits in its queue
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}}
---
# The machines, and the models of their GPUs. With pods added to the resources, offers also know
# what others use; without, executor.kubernetes.capacity says what sessions can have.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}-{{ .Release.Name }}-machines
  labels: {{- include "starling.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ .Release.Name }}-machines
  labels: {{- include "starling.labels" . | nindent 4 }}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ .Release.Namespace }}-{{ .Release.Name }}-machines}
---
# The files of sessions, which the node and the pods of jobs share: it needs a storage class whose
# volumes several machines can write to, such as CephFS or NFS.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-sessions
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  accessModes: [ReadWriteMany]
  {{- with .Values.sessions.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources: {requests: {storage: {{ .Values.sessions.size }}}}
{{- if include "starling.shared" . }}
---
# The site's shared directory. It has the users' homes, so it outlives the release.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-shared
  labels: {{- include "starling.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteMany]
  {{- with .Values.shared.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources: {requests: {storage: {{ .Values.shared.size }}}}
{{- end }}
---
# Users' programs reach the internet, and nothing of the site but the names of hosts. Only the node
# reaches them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}-jobs
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  podSelector:
    matchExpressions: [{key: starling/session, operator: Exists}]
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}}}}]
  egress:
    - ports:
        - {port: 53}
        - {port: 53, protocol: UDP}
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]
        - ipBlock: {cidr: "::/0", except: ["fc00::/7", "fe80::/10"]}
{{- end }}
