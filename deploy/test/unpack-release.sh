#!/bin/sh
# unpack-release.sh COMMIT DIRECTORY puts a release's source into the directory. Build it with -modfile=today.mod, which
# names today's versions of raft and of the modules that depend on raft's version: the releases' own isn't approved.
set -eu
release=$1 source=$2 go=${GO:-go}
today=$(cd "$(dirname "$0")/../.." && pwd)
git -C "$today" cat-file -e "$release^{commit}" || {
	echo "commit $release isn't in the history here: run git fetch --unshallow" >&2
	exit 1
}
mkdir -p "$source"
git -C "$today" archive "$release" | tar -x -C "$source"
cd "$source"
cp go.mod today.mod
sort -u go.sum "$today/go.sum" >today.sum
for module in raft raft-boltdb/v2 memberlist go-metrics; do
	"$go" mod edit -require "$("$go" -C "$today" list -m -f '{{.Path}}@{{.Version}}' "github.com/hashicorp/$module")" today.mod
done
