from_conda traefik==3.7.1
