#!/bin/sh
# Gives the Go module the address at which others find its repository, so that `go install` and
# imports of api/despatch work there: module.sh git.example.org/srcnet/starling
set -eu
to=${1:-}
if ! printf %s "$to" | grep -Eq '^[a-z0-9.-]+\.[a-z]+(:[0-9]+)?(/[A-Za-z0-9._~-]+)+$'; then
	echo "make module MODULE=git.example.org/srcnet/starling: MODULE is the repository's address, without https://, not \"$to\"" >&2
	exit 2
fi
go=${GO:-go}
from=$($go list -m)
folders=$(git ls-files '*/*' | cut -d/ -f1 | sort -u | paste -sd'|')
git ls-files -z '*.go' | xargs -0 sed -i -E "s#\"$from/(($folders)[/\"]|\")#\"$to/\1#g"
$go mod edit -module "$to"
$go mod edit -module "$to/deploy/package/tools" deploy/package/tools/go.mod
git ls-files -z '*.go' | xargs -0 "$($go env GOROOT)/bin/gofmt" -w
echo "the module is $to now: commit this, push it, and others can"
echo "  go install $to/cmd/starling@main"
