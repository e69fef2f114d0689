# The site is this network namespace. "outside" is a second one, with squid and the servers. The site has a route to
# squid alone, and can't resolve the servers' names.
set -eu
cd "$1"
trap '[ $? = 0 ] || tail -n 15 ./*.log' EXIT
await() { for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; "$@"; }
says() { "${@:2}" 2>&1 | tr -s ' \n' '  ' | tee said.log | grep -q "$1"; }
outside() { ip netns exec outside "$@"; }

mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
ip netns add outside
ip link add uplink type veth peer site netns outside
ip address add 10.9.0.2/24 dev uplink
outside ip address add 10.9.0.1/24 dev site
outside ip address add 192.0.2.1/32 dev lo
for link in lo uplink; do ip link set $link up; done
for link in lo site; do outside ip link set $link up; done

echo 192.0.2.1 archive.example iam.example banned.example >hosts
cat >squid.conf <<END
http_port 10.9.0.1:3128
hosts_file $PWD/hosts
dns_nameservers 127.0.0.1
acl banned dstdomain banned.example
http_access deny banned
http_access allow all
access_log stdio:$PWD/access.log
cache_log $PWD/cache.log
pid_filename none
pinger_enable off
END
outside squid -N -f squid.conf >squid.log 2>&1 &

mkdir -p www/cgi-bin
echo 1 2 3 >www/table
touch -d 2001-01-01 www/table # so that squid would cache it
printf '#!/bin/sh\ntouch %s/notified; echo\n' "$PWD" >www/cgi-bin/hook
chmod +x www/cgi-bin/hook
outside busybox httpd -p 192.0.2.1:80 -h www
busybox httpd -p 10.9.0.2:8080 -h www
openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.pem -subj /CN=iam.example -addext subjectAltName=DNS:iam.example 2>/dev/null
outside starling issuer --insecure-development --listen 192.0.2.1:443 --url https://iam.example --data issuer --tls-cert tls.pem --tls-key tls.key >issuer.log 2>&1 &
export SSL_CERT_FILE=$PWD/tls.pem STARLING_NODE=http://127.0.0.1:7733
await curl -f --proxy 10.9.0.1:3128 https://iam.example/.well-known/openid-configuration
if curl -s http://192.0.2.1/table; then echo "the site has another way out"; exit 1; fi

echo 'outbound: {proxy: "http://10.9.0.1:3128", noProxy: [10.9.0.2], allow: ["10.9.0.2:8080"]}' | tee executor.yaml >site.yaml
echo 'auth: {issuers: [{url: "https://iam.example"}], roles: [{role: user, user: "*"}]}' >>site.yaml
starling serve --dev --config site.yaml --data node --executors '' >node.log 2>&1 &
await starling health
starling executor --backend process --config executor.yaml --data executor >executor.log 2>&1 &
await starling offers --estimate -- true

set -x
STARLING_TOKEN=$(starling token --user ada --issuer ./issuer) says ada starling whoami
says '1 2 3' starling run --data http://archive.example/table --notify http://archive.example/cgi-bin/hook -- cat /input/table
await test -e notified
echo 4 5 6 >www/table
says '4 5 6' starling run --data http://archive.example/table -- cat /input/table
says jwks_uri starling run --data https://iam.example/.well-known/openid-configuration -- cat /input/openid-configuration
says '4 5 6' starling run --data http://10.9.0.2:8080/table -- cat /input/table
says "refused by the site's proxy" starling run --data https://banned.example/table -- true
says "refused by the site's proxy" starling run --data http://banned.example/table -- true
says outbound.allow starling run --data http://10.9.0.1:3128/table -- true
! grep 10.9.0.2:8080 access.log
