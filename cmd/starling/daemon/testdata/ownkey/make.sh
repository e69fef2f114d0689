#!/bin/bash
# Writes format2.tar.gz and format3.tar.gz into the current directory: the data of a node with auth.ownKey and an
# issuer, as the program of commit a84d7ca8 leaves them after kill -9, and then that of 81745e1c.
# Usage: make.sh PROGRAM-OF-a84d7ca8 PROGRAM-OF-81745e1c
set -eu
out=$PWD starling=$1 work=$(mktemp -d)
cd "$work"
trap 'kill $(jobs -p); rm -rf "$work"' EXIT
export STARLING_NODE=http://127.0.0.1:27633 HOME=$work
openssl req -x509 -newkey ed25519 -nodes -subj /CN=issuer -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.pem 2>/dev/null
$starling issuer --data issuer --listen 127.0.0.1:27680 --tls-cert tls.pem --tls-key tls.key &
until curl -sf --cacert tls.pem https://127.0.0.1:27680/.well-known/openid-configuration >/dev/null; do sleep 0.2; done
cat >node.yaml <<END
name: a
data: $work/data
http: 127.0.0.1:27633
url: https://a.example.org
tls: {proxied: true}
proxies: [127.0.0.1]
executors: [simulator]
capacity: {cores: 64, memory: 64, storage: 64}
tariff: {currency: EUR, models: [{name: flat, cost: '1.0'}]}
auth:
  ownKey: true
  issuers: [{url: "https://127.0.0.1:27680", ca: $work/tls.pem, allowPrivate: true}]
  roles: [{role: user, user: "*"}]
END

start() {
	$starling serve --config node.yaml &
	node=$!
	until curl -sf $STARLING_NODE/readyz >/dev/null; do kill -0 $node; sleep 0.2; done
}
save() {
	kill -9 $node
	wait $node || true
	date -u +%FT%TZ >data/time
	tar czf "$out/$1.tar.gz" --owner 0 --group 0 --exclude spool -C data .
}
own() { STARLING_TOKEN=$($starling token --data data --user "$@"); }
issued() { STARLING_TOKEN=$($starling token --issuer issuer --audience https://a.example.org --user "$1"); }
put() { curl -sSf -X PUT -H "Authorization: Bearer $STARLING_TOKEN" --data-binary "$2" "$STARLING_NODE/home/$1" >/dev/null; }
job() { printf %s "$1" >upload; $starling run --name "$@" --data ./upload --for 1h -- true; }
export STARLING_TOKEN

start
own olga --roles operator,accountant
for owner in user:alice user:bob user:carol user:dave proposal:P; do $starling allocate $owner 10 --reason test; done
own alice; put dir/old old; put both old; job done; job waiting --detach --start "$(date -u -d 3hours +%FT%TZ)"
own bob; job own-bob
issued bob; put notes bob; job issued-bob
issued carol; put notes carol; job issued-carol
own dave; put notes dave
own erin --proposal P; job of-proposal
save format2

starling=$2
start
own alice; put dir/new new; put both new; job later
save format3
