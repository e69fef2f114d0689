#!/bin/sh
# released.sh COMMIT FLAG... runs a release's own tests of the command line and of Python against today's program.
# It also checks that programs which import the release's api/despatch still compile. The flags are for `go test`.
set -eu
release=$1
shift
today=$(cd "$(dirname "$0")/../.." && pwd)
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
sh "$today/deploy/test/unpack-release.sh" "$release" "$source"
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
edit "$(find deploy -path '*/launch/build.go')" '\[\]string{"run"}' 's/"run"/"run", "-C", os.Getenv("TEST_SOURCE")/'

# Today's program may have more flags than the release's Python has keywords.
edit api/python/tests/test_command_line.py 'assertEqual(flags, ' s/assertEqual/assertGreaterEqual/

# Before a prompt, readline reads the terminal's size and writes it back, which can undo a change. Later releases wait for that.
grep -q readline deploy/test/typed/shell_test.go ||
	edit deploy/test/typed/shell_test.go 'screen.resize(50, 132)' 'i screen.await("$ ", "# ")'

# Lines that expect what is now put right. CHANGELOG.md and docs/operate/upgrade.md name each change.
chains=deploy/test/typed/chain_test.go
incompatible=
case $release in
6cc69aad)
	incompatible='- InPlace: old is comparable, new is not'
	edit $chains 'mv obs.ms cal.ms' ,+2d          # run --sync deleted the user's files
	edit $chains 'rm -r config obs.ms' ,+1d       # sync deleted files beside a conflict
	edit $chains 'echo same > config' ,+1d        # run --sync took the half-written files of a failed run without a word
	edit $chains 'starling sbatch --wrap true' d  # it was refused, and now runs

	# It types the examples of today's help, without the files that they name. Today's `make test-reference` has those.
	edit deploy/test/typed/docs_test.go 'range \[\]string{"run", "offers", ' 's/{"run".*"}/{}/'
	;;
b1f9e99c)
	edit deploy/test/typed/payer_test.go '\[y.N\]' ',+2c sc.await("money: 1")' # the question kept scripts waiting
	edit deploy/test/typed/sitedirectory_test.go '1-2 -- cp in.csv out.csv' d # it failed, since the old out.csv was uploaded
	guesses=deploy/test/typed/guesses_test.go
	edit $guesses 'echo .SLURM_ARRAY_TASK_ID' d # it was empty, and is now set

	# These guesses failed with the right line, and now work.
	for guess in status why jobs download balance 'run --workdir home:o'; do
		edit $guesses "thenAsAdvised(.starling $guess" "s/thenAsAdvised(\\(.starling $guess\\)/(\\1/"
	done
	;;
esac

# apidiff can't be given another go.mod.
cp today.mod go.mod && cp today.sum go.sum
"${GO:-go}" -C "$today" build -o "$source/apidiff" golang.org/x/exp/cmd/apidiff
./apidiff -w despatch.api "$("${GO:-go}" list ./api/despatch)"
broken=$(cd "$today" && "$source/apidiff" -incompatible "$source/despatch.api" "$("${GO:-go}" list ./api/despatch)")
if [ "$broken" != "$incompatible" ]; then
	printf 'api/despatch is incompatible with that of %s:\n%s\n' "$release" "$broken" >&2
	exit 1
fi

TEST_SOURCE=$today "${GO:-go}" test -modfile=today.mod -vet=off -count=1 "$@" ./deploy/test/typed ./deploy/test/python
