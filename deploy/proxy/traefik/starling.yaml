# The route to a Starling node, for /etc/traefik/starling.yaml. Add no middleware that buffers or compresses.
http:
  routers:
    starling:
      entryPoints: [websecure]
      rule: Host(`broker.example.org`)
      service: starling
      tls: {}
  services:
    starling:
      loadBalancer:
        servers:
          - url: http://127.0.0.1:7733
tls:
  certificates:
    - certFile: "/etc/starling/tls.pem"
      keyFile: "/etc/starling/tls.key"
