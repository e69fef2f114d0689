#!/bin/bash
# Writes NAME.tar.gz into the current directory: the data of a node with jobs in many stages, as a program leaves them
# after kill -9. format4 is of commit 6cc69aad, format5 of 6c0464e4, format6 of b27d0271, format7 of b1f9e99c, and format8
# of ed165c90.
# Usage: make.sh PROGRAM NAME
set -eu
out=$PWD starling=$1 work=$(mktemp -d)
cd "$work"
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
export STARLING_NODE=http://127.0.0.1:27633 HOME=$work STARLING_TOKEN
cat >node.yaml <<END
name: a
data: $work/data
http: 127.0.0.1:27633
url: https://a.example.org
tls: {proxied: true}
proxies: [127.0.0.1]
executors: [simulator]
capacity: {cores: 2, memory: 64, storage: 64}
tariff: {currency: EUR, models: [{name: time, cost: 'usage["total-time"]'}]}
auth:
  ownKey: true
  roles: [{role: user, user: "*"}]
END
$starling serve --config node.yaml &
node=$!
until curl -sf $STARLING_NODE/readyz >/dev/null; do kill -0 $node; sleep 0.2; done

as() { STARLING_TOKEN=$($starling token --data data --user "$@"); }
submit() { $starling run --detach --name "$@"; }
await() { until $starling sessions "$1" -o json | grep -q "\"phase\": \"$2\""; do sleep 0.1; done; }

as olga --roles operator,accountant
$starling allocate user:alice 10000 --reason test

# A second costs 1 EUR. The simulator takes two numbers for the seconds that a program runs, and its exit status.
as alice
printf notes >notes
$starling cp notes home:notes
$starling run --name done --data ./notes --for 10s -- 0 0
$starling run --name failed --array 1-2 --for 10s -- 0 3 && exit 1
# After 1 s and 2 s, a third attempt of 4 s would pass the limit.
submit enlarged --cores 2 --for 1s --retry-with-more 3 --max-cost 6 -- 60 0
await enlarged RUNNING
as bob
submit blocker --cores 2 --for 1h -- 3600 0
await blocker RUNNING

as alice
submit queued --data ./notes --for 10s --max-cost 10 -- 0 0
submit changed --for 1s -- 2 0
$starling hold changed
$starling change changed --for 5s --memory 2
submit extended --for 1s --max-cost 1 -- 2 0
$starling extend extended 4s
submit successor --after queued --for 10s -- 0 0
submit array --array 1-3%1 --for 10s -- 0 0
if [ "${2#format}" -ge 7 ]; then
	submit values --values 0,3 --for 10s -- 0 '{value}'
	submit retried --retries 1 --for 10s -- 0 3
fi

kill -9 $node
wait $node || true
date -u +%FT%TZ >data/time
tar czf "$out/$2.tar.gz" --owner 0 --group 0 --exclude spool -C data .
