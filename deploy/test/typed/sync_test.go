package typed

import "testing"

func TestSyncCostsNoData(t *testing.T) {
	set := map[string]string{"obs.ms/flags": "raw\n", "obs.ms/SUB/data": "D\n", "config": "1\n"}
	fields := map[string]string{"north/vis": "N\n", "south/vis": "S\n"}
	const show, untouched = `grep -r . | sort`, "config:1\nobs.ms/SUB/data:D\nobs.ms/flags:raw\n"
	// The client can't sync before it has printed more than a pipe holds.
	const meanwhile = `meanwhile() { { starling run --workdir $1 --sync -- sh -c "$2; seq 100000"; echo $?; } | { read first; $3; tail -1; }; }; `
	const inBoth = steps + `for f in north south; do (cd $f; last 'mv vis map' --name s$$ $more); done; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: steps + `last 'echo job | tee obs.ms/flags obs.ms/SUB/data > plot' --name s$$; echo mine > obs.ms/SUB/data; ! starling sync s$$ && ` + show,
			files: set, out: exactly("config:1\nobs.ms/SUB/data:mine\nobs.ms/flags:raw\nplot:job\n"), err: with("left unchanged: obs.ms")},
		{typed: steps + `echo data > .starlingignore; ! last 'echo job | tee obs.ms/flags > obs.ms/SUB/data' --sync && rm .starlingignore && ` + show,
			files: set, out: exactly(untouched), err: with("left unchanged: obs.ms")},
		{typed: steps + `last 'mv obs.ms/flags saved' --name s$$; echo mine > saved; ! starling sync s$$ && cat obs.ms/flags && mv saved ../ && starling sync s$$ && ` + show,
			files: set, out: exactly("raw\nconfig:1\nobs.ms/SUB/data:D\nsaved:raw\n")},
		{typed: steps + `last 'mv config new; echo job > obs.ms/flags' --name s$$; starling sync --dry-run s$$ && ` + show + ` && last ls --after s$$`,
			files: set, out: exactly("delete    config\ncreate    new\nreplace   obs.ms/flags\n" + untouched + "new\nobs.ms\n")},
		{typed: steps + `! last true --name s$$ --sync --after-any $(step 'echo half > config; false') && ! starling sync s$$ && cat config && starling sync --failed s$$ && cat config`,
			files: set, out: exactly("1\nhalf\n"), err: with("half written")},
		{typed: steps + `last 'echo 2 > config' --sync --after-any $(step false) && cat config && ls -A`, files: set, out: exactly("2\nconfig\nobs.ms\n")},
		{typed: meanwhile + `meanwhile . 'echo job > obs.ms/flags' 'mv obs.ms moved'; ls`, files: set, out: exactly("1\nconfig\nmoved\n"), err: with("moved or deleted")},
		{typed: meanwhile + `meanwhile obs.ms 'echo job > flags' 'mv obs.ms moved'; ls`, files: set, out: exactly("1\nconfig\nmoved\n"), err: with("no longer exists")},

		{typed: inBoth + `(cd north; starling sync s$$) && ` + show, files: fields, out: exactly("north/map:N\nsouth/vis:S\n")},
		{typed: `more=--array=1; ` + inBoth + `(cd north; starling sync s$$_1) && ` + show, files: fields, out: exactly("north/map:N\nsouth/vis:S\n")},
		{typed: inBoth + `! starling sync s$$ && ` + show, files: fields, out: exactly("north/vis:N\nsouth/vis:S\n"), err: with("not from this directory")},
		{typed: steps + `cd south; last 'mv vis map' --name s$$; cd ../north; last true; ! starling sync s$$ && cd .. && ls south && starling sync s$$ && ls south`,
			files: fields, out: exactly("vis\nmap\n")},
		{typed: steps + `XDG_STATE_HOME=$PWD/../state starling run --name s$$ --workdir . -- touch map; starling sync s$$`, status: 1, err: with("Python", "--download")},
	})
}

func TestAnEmptyNameIsNoJob(t *testing.T) {
	lines := []line{{typed: `starling run --after "" -- echo first`, out: exactly("first\n")}} // as a loop begins
	for _, command := range []string{`sync ""`, `sync $a " "`, `run --after $a, -- true`, `sbatch -d afterok:$a: job.sh`} {
		lines = append(lines, line{typed: `a=$(starling run --detach -- true); starling ` + command,
			files: map[string]string{"job.sh": "#!/bin/sh\n"}, status: 2, err: with("is empty")})
	}
	typedAt(t, []*site{sandboxed}, lines)
}

func TestPromise13RunWithSyncDeletesNothing(t *testing.T) {
	set := map[string]string{"raw/1": "R\n", "raw/2": "R\n", "config": "1\n"}
	const synced = steps + `last 'rm -r raw; echo b > out' --after $(step 'rm config') --sync --name b$$ && `
	const show = `grep -r . | sort`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: synced + show, files: set, out: exactly("config:1\nout:b\nraw/1:R\nraw/2:R\n"), err: with("`starling sync ", "would delete", "config, raw")},
		{typed: synced + `starling sync b$$ && ls`, files: set, out: exactly("out\n")},
		{typed: synced + `echo mine > out; last 'ls; cat out' --after b$$ --name c$$; last ls --after c$$ --name d$$; starling rerun d$$; starling sync d$$; ls`,
			files: set, out: exactly("out\nmine\nout\nout\nout\n")},
		{typed: synced + `last 'echo 2 > config' --after b$$ --sync --name c$$; last '` + show + `' --after c$$; ls`, files: set, out: exactly("config:2\nout:b\nconfig\nout\nraw\n")},
		{typed: synced + `echo mine > raw/2; last '` + show + `' --after b$$`, files: set, out: exactly("out:b\nraw/2:mine\n")},
		{typed: synced + `last ls; last ls --after b$$ --fresh-workdir`, files: set, out: exactly("config\nout\nraw\nconfig\nout\nraw\n")},
		{typed: synced + `starling rerun b$$`, files: set},
		{typed: steps + `last ls --after $(step 'rm config') --sync --name b$$; starling rerun b$$`, files: set, out: exactly("raw\nraw\n")},
		{typed: `echo out > .starlingignore; ` + synced + `last ls --after b$$`, files: set, out: exactly("out\n")},
		{typed: steps + `! last 'rm config; mkdir config' --after $(step true) --sync --name b$$ && cat config && starling sync b$$ && ls -d */`,
			files: set, out: exactly("1\nconfig/\nraw/\n"), err: all(with("would delete"), without("on your machine"))},
		{typed: steps + `last 'rm config' --sync && cat config`, files: set, out: exactly("1\n"), err: with("would delete", "config")},
	})
}

func TestAScriptCanAskForASync(t *testing.T) {
	files := map[string]string{"job.sh": "#!/bin/sh\n#STARLING --workdir . --sync --pick 1\necho new > table\n", "table": "old\n"}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run job.sh && cat table`, files: files, out: exactly("new\n"), err: with("--pick is ignored")},
		{typed: `starling run --print-request --detach job.sh`, files: files, err: with("ignored with --detach")},
	})
}

func TestPromise14SyncAndProvenanceHeedTheFormat(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: steps + `last 'touch new' --name s$$; starling sync s$$ -o json; ls`, out: with(`"action": "create"`, `"path": "new"`, "}\nnew\n")},
		{typed: steps + `last 'touch new' --sync -o json --after $(step 'touch old')`, out: without(`"changes"`)},
		{typed: `starling run --name p$$ -- true; starling provenance p$$ -o yaml`, out: all(with("'@graph':\n"), without(`"@graph"`))},
	})
}
