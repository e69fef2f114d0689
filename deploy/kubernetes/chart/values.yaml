# The values of one node. site, hosts and secrets are the site's own; the rest is a good beginning.

image:
  repository: starling          # of your registry: `make dist` makes the image, for `docker load`
  tag: ""                       # default: the chart's appVersion
  pullPolicy: IfNotPresent

# The node's configuration: `starling config` has all keys. It must at least have your names. Paths
# and ports are those of the manifests.
site:
  name: uksrc
  http: 0.0.0.0:7733
  url: https://broker.uksrc.example.org
  tls: {certificate: /etc/starling/tls/tls.crt, key: /etc/starling/tls/tls.key}
  data: /var/lib/starling
  executors: [kubernetes]       # sessions are jobs of this cluster; [] if executors are elsewhere
  executor:
    kubernetes:
      directory: /srv/sessions
      capacity: {cores: 64, memory: 256, storage: 900}
  log: {format: json}
  auth:
    issuers: [{url: "https://ska-iam.example.org/", login: {clientID: starling}}]
    roles:
      - {role: user, group: ska}
      - {role: operator, group: srcnet/uksrc/operators}
      - {role: auditor, user: prometheus}
      - {role: executor, user: uksrc-executor}
  federation:                   # null, with secrets.federation: "", for a node that stays alone
    gossip: 0.0.0.0:7734
    gossipAdvertise: broker.uksrc.example.org:7734
    raft: 0.0.0.0:7735
    raftAdvertise: broker.uksrc.example.org:7735
    join: ["broker.jpsrc.example.org:7734"]   # the first node of all has bootstrap: true
    ca: /etc/starling/federation/ca.pem
    certificate: /etc/starling/federation/node.pem
    key: /etc/starling/federation/node.key
    gossipKeys: /etc/starling/federation/gossip.keys

# Secrets that exist already. "" where the node has none.
secrets:
  tls: starling-tls             # tls.crt and tls.key, as cert-manager makes them
  federation: starling-federation   # ca.pem, node.pem, node.key and gossip.keys, as `starling init` names them
  extra: ""                     # others that `site` names, at /etc/starling/secrets

data:                           # what must survive; only this node writes to it
  size: 100Gi
  storageClass: ""              # default: the cluster's

sessions:                       # files of sessions, which the node shares with their jobs
  enabled: true                 # false: executors are elsewhere
  size: 1Ti
  storageClass: ""              # one with ReadWriteMany, such as CephFS or NFS

shared:                         # a claim for site.shared.directory, if you set that: homes and results
  size: 10Ti
  storageClass: ""              # one with ReadWriteMany

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 2Gi}         # none of CPU: a throttled leader is no leader

service:
  clients: {type: ClusterIP, annotations: {}}
  federation: {type: LoadBalancer, annotations: {}}

# The ingress passes TLS through to the node. Where yours ends TLS, set site.tls to
# {proxied: true, certificate: null, key: null}, secrets.tls to "", site.proxies to its addresses, and the
# annotation to null.
ingress:
  enabled: false
  className: nginx
  host: broker.uksrc.example.org
  annotations: {nginx.ingress.kubernetes.io/ssl-passthrough: "true"}
  tls: []                       # [{secretName: starling-tls, hosts: [broker.uksrc.example.org]}]

networkPolicy:
  enabled: true
  cilium: false                 # true under Cilium, or the node can't reach the API server

monitoring:                     # for the Prometheus operator
  enabled: false
  secret: starling-prometheus   # id and secret of its client at the issuer
  tokenUrl: https://ska-iam.example.org/token
  serverName: broker.uksrc.example.org
