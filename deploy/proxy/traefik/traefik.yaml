# Traefik 3 in front of a Starling node, for /etc/traefik/traefik.yaml, with starling.yaml beside it.
# See configure/proxy.md in the manual. `starling health --proxy` tries it.
entryPoints:
  websecure:
    address: ":443"
    transport:
      respondingTimeouts:
        readTimeout: 0 # by default, every upload is cut off after 60 s
providers:
  file:
    filename: /etc/traefik/starling.yaml
global:
  checkNewVersion: false
