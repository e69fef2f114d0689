# Who comes in: anybody to the API, which asks for tokens, and to the nodes' ports, which
# ask for certificates (write the addresses of the other sites where they are known). Out:
# names, the other nodes, issuers and data; the node itself refuses private addresses.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: starling
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: starling}}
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
