# One node: it is the only one that writes to its data directory, so there is one of it
# and never a second, not even for a moment while it is exchanged. A second node is a
# second StatefulSet with another name, configuration and volume. To be there while a pod
# is away is what the other nodes of the federation are for.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "starling.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: 1
  podManagementPolicy: OrderedReady
  updateStrategy: {type: RollingUpdate}   # of one: the old one has ended before the new begins
  selector:
    matchLabels: {{- include "starling.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "starling.selector" . | nindent 8 }}
      annotations:
        checksum/site: {{ include "starling.site" . | sha256sum }}   # a change restarts the node
    spec:
      {{- if .Values.sessions.enabled }}
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: true  # with it the node makes the jobs of sessions
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      enableServiceLinks: false           # STARLING_… would be taken for configuration
      terminationGracePeriodSeconds: 60   # 10 s for requests of clients, 10 s of nodes, and the stores
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532                    # secrets are root's, and lent to this group
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: starling
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --config, /etc/starling/site/site.yaml]
          ports:
            - {name: https, containerPort: 7733}
            - {name: gossip-tcp, containerPort: 7734}
            - {name: gossip-udp, containerPort: 7734, protocol: UDP}
            - {name: raft, containerPort: 7735}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          # Until the stores are read: of millions of records after a crash, minutes.
          startupProbe:
            httpGet: {path: /healthz, port: https, scheme: {{ include "starling.scheme" . }}}
            periodSeconds: 5
            failureThreshold: 360
          # Alone whether it answers: a full disk or a lost majority is no reason to be killed.
          livenessProbe:
            httpGet: {path: /healthz, port: https, scheme: {{ include "starling.scheme" . }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: {{ include "starling.scheme" . }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/starling}
            {{- if .Values.sessions.enabled }}
            - {name: sessions, mountPath: {{ .Values.site.executor.kubernetes.directory }}}
            {{- end }}
            {{- with include "starling.shared" . }}
            - {name: shared, mountPath: {{ . }}}
            {{- end }}
            - {name: site, mountPath: /etc/starling/site, readOnly: true}
            {{- if .Values.secrets.tls }}
            - {name: tls, mountPath: /etc/starling/tls, readOnly: true}
            {{- end }}
            {{- if .Values.secrets.federation }}
            - {name: federation, mountPath: /etc/starling/federation, readOnly: true}
            {{- end }}
            {{- if .Values.secrets.extra }}
            - {name: extra, mountPath: /etc/starling/secrets, readOnly: true}
            {{- end }}
      volumes:
        {{- if .Values.sessions.enabled }}
        - name: sessions                  # jobs mount it, too
          persistentVolumeClaim: {claimName: {{ .Release.Name }}-sessions}
        {{- end }}
        {{- if include "starling.shared" . }}
        - name: shared
          persistentVolumeClaim: {claimName: {{ .Release.Name }}-shared}
        {{- end }}
        - name: site
          configMap: {name: {{ .Release.Name }}-site}
        # Whole directories, not subPath: a secret that is exchanged appears in them, and
        # the node reads it again without a restart.
        {{- range $name, $secret := .Values.secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          secret: {secretName: {{ $secret }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]      # ReadWriteOncePod, where the driver has it
        {{- with .Values.data.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.data.size }}}}
