from_conda traefik==3
