# What the sites of the cluster have in common: the configuration of a node, with its
# name, ports and the like in braces (Go's text/template). What a site has of its own,
# its tariff and its storage, is in sites/NAME.yaml and added to this.
name: {{.Name}}
http: 0.0.0.0:{{.Port}}
url: {{.URL}}
tls: {certificate: /etc/starling/tls.pem, key: /etc/starling/tls.key}
connect: {url: "{{.Pages}}"}      # each session's pages at an origin of their own
data: /var/lib/starling
executors: []                     # they are in containers of their own
log: {format: json}

auth:
  audience: ["{{.URL}}", "{{.Audience}}"]
  failover: true
  issuers:
    - {url: "{{.Issuer}}", ca: /etc/starling/web.pem, allowPrivate: true, login: {clientID: starling}}
  roles:
    - {role: user, user: "*"}
    - {role: operator, group: srcnet/operators}
    - {role: auditor, group: srcnet/auditors}
    - {role: accountant, group: srcnet/accountants}
    - {role: executor, user: {{.Name}}-executor}
  proposals:
    - {group: "srcnet/proposals/{proposal}"}

federation:
  gossip: 0.0.0.0:7734
  gossipAdvertise: {{.Name}}.wan:7734
  raft: 0.0.0.0:7735
  raftAdvertise: {{.Name}}.wan:7735
  {{- if .First}}
  bootstrap: true
  {{- else}}
  join: ["{{.Join}}.wan:7734"]
  {{- end}}
  network: lan                    # they are on one machine, after all
  ca: /etc/starling/ca.pem
  certificate: /etc/starling/node.pem
  key: /etc/starling/node.key
  gossipKeys: /etc/starling/gossip.keys
