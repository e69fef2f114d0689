#!/bin/sh
# Runs the last release's own tests of the command line and of Python against today's program.
# The arguments are flags for `go test`.
set -eu
release=6cc69aad # also in upkeep/upkeep_test.go
today=$(cd "$(dirname "$0")/../.." && pwd)
git -C "$today" cat-file -e "$release^{commit}" || {
	echo "commit $release isn't in the history here: run git fetch --unshallow" >&2
	exit 1
}
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git -C "$today" archive "$release" | tar -x -C "$source"
cd "$source"

# edit FILE PATTERN COMMAND applies a command of sed to the lines that match. There must be one.
edit() {
	grep -q -e "$2" "$1" || {
		echo "$1 of $release has no line that matches $2" >&2
		exit 1
	}
	sed -i -e "/$2/$3" "$1"
}

# The tests build the program where they are.
edit deploy/launch/build.go '\[\]string{"run"}' 's/"run"/"run", "-C", os.Getenv("TEST_SOURCE")/'

# Lines that expect what is now put right. The upgrade steps in docs/operate/upgrade.md name each change.
chains=deploy/test/typed/chain_test.go
edit $chains 'mv obs.ms cal.ms' ,+2d          # run --sync deleted the user's files
edit $chains 'rm -r config obs.ms' ,+1d       # sync deleted files beside a conflict
edit $chains 'echo same > config' ,+1d        # run --sync took the half-written files of a failed run without a word
edit $chains 'starling sbatch --wrap true' d  # it was refused, and now runs

TEST_SOURCE=$today "${GO:-go}" test -vet=off -count=1 "$@" ./deploy/test/typed ./deploy/test/python
