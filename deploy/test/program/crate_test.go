package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// crateShell returns a function that types a line in a directory, and matches what it prints, followed by its exit status.
func crateShell(t *testing.T, p person, dir string) func(line string, want ...string) {
	home := t.TempDir()
	return func(line string, want ...string) {
		t.Helper()
		said := p.types(dir, "export HOME="+home+" XDG_STATE_HOME=; "+line+"; echo status $?")
		for _, text := range want {
			assert.Regexp(t, text, said.err+said.out, line)
		}
	}
}

func TestPromise20ACrateRunsAgainWithoutItsUploads(t *testing.T) {
	t.Parallel()
	hers, his := t.TempDir(), t.TempDir()
	alice := crateShell(t, startConfigured(t, "").person("alice", "P-7"), hers)
	bob := crateShell(t, startConfigured(t, "", "--name", "abroad").person("bob", "P-8"), his)

	alice(`mkdir -p field/empty field/sub; cd field; echo KEY > .key; echo 7 > "sub/a b$(printf '\351')"; : > none; ln -s .key link
		printf '\357\273\277#!/bin/sh\n(cat - link sub/* /input/*; stat -c "%%n %%a %%y" empty none .key) > sum\n' > add.sh; chmod +x add.sh
		echo 8 > ../table; echo 9 > ../in; starling run --name add --workdir . --data ../table -- ./add.sh < ../in`, "status 0")
	alice(`echo edited >> field/.key; starling files add --all --crate --with-uploads -d `+his+`/whole`, `uploads/\.key`, "uploads/add.sh", "uploads/stdin", "secrets", "status 0")
	alice(`echo KEY > field/.key; starling uploads --delete; starling files add --all --crate -d field/plain; grep -r KEY field/plain/*.json`, "status 1")
	alice(`cp in field/plain; starling rerun field/plain/`, "identical: 1 of 1", "status 0")

	bob(`find . -exec touch {} +; chmod -x whole/uploads/add.sh; starling rerun whole/`, "identical: 1 of 1", "status 0")
	bob(`starling uploads --delete; mv whole/uploads/add.sh whole/renamed; starling rerun whole/`, "renamed", "identical: 1 of 1")
	bob(`starling uploads --delete; echo 0 > whole/uploads/table; starling rerun whole/`, "changed: table", "status 1")
	bob(`echo 8 > ~/private; ln -sf ~/private whole/table; starling rerun whole/`, "changed: table", "status 1")
	bob(`sed 's/READWRITE/WRITE/' whole/*.json > sends.json; starling rerun sends.json`, "would write /work", "status 1")
	bob(`sed 's,/add.sh",/../add.sh",' whole/*.json > leaves.json; starling rerun leaves.json`, "leads out of the directory", "status 1")
	bob(`cp whole/*.json whole/uploads/.key ~; cd; starling rerun .`, `changed: .*\.key`, "changed: .*table", "status 1")

	alice(`mkdir -p sets/1.ms sets/2.ms; echo 1 > sets/1.ms/t; echo 2 > sets/2.ms/t
		starling run --name each --each 'sets/*.ms' -- cat {file}/t && starling files each --all --crate --with-uploads -d `+his+`/each`, "status 0")
	bob(`starling rerun each/`, "identical: 2 of 2", "status 0")

	alice(`truncate -s 9M large; mkdir -p some/uploads; echo mine > some/uploads/table; starling run --name some -- cksum large table in
		rm in; starling uploads --delete; starling files some --all --crate --with-uploads -d some; echo status $?; cat some/uploads/table`,
		"left out.*: large", "incomplete: in has changed", `uploads/\w+/table`, "status 1\nmine")
}

func TestARerunComparesLinksAndPrintedOutputAndKeepsOptions(t *testing.T) {
	t.Parallel()
	alice := crateShell(t, startConfigured(t, "").person("alice", "P-7"), t.TempDir())
	for job, want := range map[string][]string{
		`-- echo 42`:                   {`identical +\(standard output\)`, "status 0"},
		`-- printenv STARLING_SESSION`: {`different +\(standard output\)`, "status 1"},
		`-- true`:                      {"nothing was compared", "status 1"},
		`-- sh -c 'echo $STARLING_SESSION; touch f; ln -s f l'`:                                       {"identical: 2 of 2", "status 0"},
		`-- sh -c 'touch f; ln -s $STARLING_SESSION l'`:                                               {"different +l", "status 1"},
		`--share --requeue -- sh -c 'cd $STARLING_CHECKPOINT; ls saved || { touch saved; exit 85; }'`: {"original job: --requeue\n", "status 0"},
	} {
		alice("starling run --name job "+job+" >/dev/null 2>&1; starling provenance job > job.json; starling rerun job.json", want...)
	}
}

func TestPromise13ACrateOfFormat4RunsAgain(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "crate-format4"))))
	bob := crateShell(t, startConfigured(t, "").person("bob", "P-8"), dir)
	bob("seq 3 > numbers; starling rerun .", "not verified: links", "identical: 1 of 1", "status 0")
}
