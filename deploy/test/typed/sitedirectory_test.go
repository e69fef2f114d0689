package typed

import "testing"

// atSite defines $d, a new directory of the home with the files below site/, and at, which runs a job in it.
const atSite = `d=home:obs$$; starling cp -r site/. $d/; rm -r site; at() { starling run ${IMAGE:+--image $IMAGE} --workdir $d "$@"; }; `

func TestPromise22JobsShareADirectoryAtTheSite(t *testing.T) {
	set := map[string]string{"site/count": "0\n", "site/a.ms/vis": "raw\n", "site/b.ms/vis": "raw\n"}
	typedAt(t, append([]*site{userSandboxed}, everywhere...), []line{
		{typed: atSite + `at --array 1-3%1 -- sh -c 'echo $(($(cat count) + 1)) > count' >&2; starling cp $d/count -`,
			files: set, out: exactly("3\n"), err: without("don't see each other")},
		{typed: atSite + `at --name f$$ --array 1-2 -- sh -c 'touch $STARLING_ARRAY_INDEX.fits; echo field $STARLING_ARRAY_INDEX >> pipeline.log' >&2
			at --after f$$ -- sh -c 'pwd; ls *.fits; sort *.log'`, files: set, out: exactly("/work\n1.fits\n2.fits\nfield 1\nfield 2\n"), err: without("inherit")},
		{typed: atSite + `at --each "$d/*.ms" -- sh -c 'echo {file} {stem} >> {file}/vis' >&2; starling cp $d/b.ms/vis -`, files: set, out: exactly("raw\n/work/b.ms b\n")},
		{typed: atSite + `job=$(at --detach -- sh -c 'touch begun; until [ -e seen ]; do sleep 0.1; done')
			starling exec ${IMAGE:+--image $IMAGE} --workdir $d -- sh -c 'until [ -e begun ]; do sleep 0.1; done; cat' < /dev/null
			until starling shell $job -- cat count < /dev/null; do sleep 0.1; done; at -- touch seen && starling wait $job >&2`, files: set, out: exactly("0\n")},
	})
}

func TestPromise22LocalFilesGoBesideTheSitesDirectory(t *testing.T) {
	set := map[string]string{
		"site/job.sh": "#!/bin/sh\necho old\n", "site/table": "site\n", "site/only.sh": "#!/bin/sh\n#STARLING --env WHO=site\necho $WHO $0 $1\n",
		"job.sh": "#!/bin/sh\necho one; for f; do cat ${f#*=}; done\n", "table": "stale\n", "conf/a": "local\n",
	}
	typedAt(t, []*site{sandboxed, docker}, []line{
		{typed: atSite + `at job.sh table conf/a --in=conf/a; at -- sh -c 'ls -A; sh job.sh'`,
			files: set, out: exactly("one\nsite\nlocal\nlocal\njob.sh\nonly.sh\ntable\nold\n"), err: with("the site's table", "your local conf/a")},
		{typed: atSite + `gate=$(at --detach -- sh -c 'until [ -e go ]; do sleep 0.1; done'); a=$(at --detach --after $gate job.sh)
			sed -i s/one/two/ job.sh; at -- sh job.sh; at -- touch go; starling wait $a >&2; starling logs $a; starling rerun $a`,
			files: set, out: exactly("two\none\ntwo\n"), err: with("uploaded again")},
		{typed: atSite + `at only.sh x; at -- sh only.sh y`, files: set, out: exactly("site /work/only.sh x\nonly.sh y\n")},
		{typed: atSite + `printf '#!/bin/sh\n#STARLING --workdir %s\n#SBATCH -o log\ncat table\n' $d > ../s$$.sh; starling run ${IMAGE:+--image $IMAGE} ../s$$.sh; starling cp $d/log -`,
			files: set, out: exactly("site\nsite\n")},
		{typed: atSite + `mkdir $d; echo here > $d/table; at -- cat table`, files: set, out: exactly("here\n"), err: without("itself")},
		{typed: atSite + `starling offers --workdir $d job.sh >&2; starling run --print-request --notebook --workdir $d table | grep -o file:.*; at --notebook conf/a`,
			files: set, status: 2, out: exactly("file:///work/table\n"), err: with("works in home@", "there is no notebook conf/a in")},
	})
}

func TestPromise22ADriverWorksInADirectoryAtTheSite(t *testing.T) {
	set := map[string]string{
		"site/band/vis": "raw\n", "site/band/only.sh": "#!/bin/sh\n#SBATCH -D .. -o all.log\ncat band/vis\n", "band/solve.sh": "#!/bin/sh\n#SBATCH -o log\necho solved >> vis; pwd\n",
	}
	typedAt(t, []*site{sandboxed, bare}, []line{
		{typed: atSite + `export STARLING_WORKDIR=$PWD=$d; top=$PWD; cd band; a=$(starling sbatch --parsable solve.sh); b=$(starling sbatch --parsable -d afterok:$a only.sh)
			starling sbatch -W -d afterok:$b --wrap "cat log '$top/all.log' > '$top/seen'" >&2; starling cp $d/seen -`,
			files: set, out: exactly("/work/band\nraw\nsolved\n"), err: without("sync")},
		{typed: atSite + `export STARLING_WORKDIR=$d; starling sbatch -W --wrap 'ls > list' >&2; starling cp $d/list -; cd band; starling sbatch --wrap true >&2`,
			files: set, out: exactly("band\nlist\n"), err: once("if sbatch is called in subdirectories")},
		{typed: `STARLING_WORKDIR=obs starling sbatch --wrap true`, status: 2, err: with("names no directory at a site")},
		{typed: `STARLING_WORKDIR=/usr=home:obs starling sbatch --wrap true`, status: 2, err: with("the current directory, or of one above it")},
	})
}

func TestPromise22RunPointsFromCopiesToTheSite(t *testing.T) {
	const advice = "with --workdir home@SITE:PATH"
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `truncate -s 5G cube; starling run --workdir . --storage 1 -- true`, status: 2, err: with(advice)},
		{typed: steps + `last true --array 1-2%1`, err: with(advice)},
		{typed: steps + `last ls --after $(step 'echo $STARLING_ARRAY_INDEX > all.log' --array 1-2)`, err: with("side by side", "home@SITE:PATH")},
	})
}

func TestPromise22WhoseFileACommandNamesIsDecidedAtTheStart(t *testing.T) {
	const gate = `gate=$(at --detach -- sh -c 'until [ -e go ]; do sleep 0.1; done
		echo new > "x y.txt"; echo echo site > s.sh'); `
	set := map[string]string{"site/fit.py": "a\n", "site/in.csv": "site\n", "fit.py": "local\n", "out.csv": "old\n",
		"x y.txt": "old\n", "x": "mine\n", "s.sh": "echo script; cat \"$@\"\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: atSite + gate + `job=$(at --detach --after $gate -- sh s.sh "x y.txt" x); at -- touch go
			starling wait $job >&2; starling logs $job; starling jobs $job >&2`,
			files: set, out: exactly("script\nnew\nmine\n"), err: with("the site's x y.txt")},
		{typed: atSite + `at --name p$$ -- cat x >&2; starling provenance p$$`, files: set, out: with("cat x")},
		{typed: atSite + `at -- sed -i s/a/b/ fit.py`,
			files: set, status: 1, err: all(with("--script-only"), without(":rw"))},
		{typed: atSite + `at --array 1-2 -- sed -i s/a/b/ fit.py`, files: set, status: 1, err: once("--script-only")},
		{typed: atSite + `at --script-only -- sed -i s/a/b/ fit.py; printf '#!/bin/sh\ncp "$@"' > job.sh
			at --script-only job.sh in.csv out.csv; starling cp $d/fit.py -; starling cp $d/out.csv -`,
			files: set, out: exactly("b\nsite\n"), err: without("your local")},
		{typed: `starling run --script-only -- true`, status: 2, err: with("--workdir home@SITE:PATH")},
	})
}

func TestPromise14RunWarnsOfWhatADirectoryAtASiteDoesOtherwise(t *testing.T) {
	set := map[string]string{"site/n1/a.ms/vis": "1\n", "site/n2/a.ms/vis": "2\n", "a.ms/vis": "old\n"}
	const linked = `mkdir -p site/w/sets; ln -s ../n1/a.ms site/w/raw.ms
		ln -s ../../n2/a.ms site/w/sets/b.ms; ln -s sets site/w/in; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: atSite + `at --each '*.ms' -- cat {file}/vis`,
			files: set, err: with("copies of your local a.ms", "--each 'home@")},
		{typed: atSite + `at --each "$d/*/*.ms" -- sh -c 'cat {file}/vis > {stem}.cal'`, // of two cp at once, one can fail
			files: set, err: with("n1/a.ms", "n2/a.ms", "a.cal", "{index}")},
		{typed: atSite + `at --each "$d/*/*.ms" -- cp {file}/vis {stem}-{index}.cal`,
			files: set, err: without("{index}")},
		{typed: linked + atSite + `starling run --workdir $d/w --each "$d/w/sets/*.ms" -- cat {file}/vis`,
			files: set, status: 1, err: with("raw.ms, sets/b.ms", "will be broken", "--workdir home@")},
		{typed: linked + atSite + `at -- cat w/raw.ms/vis`, files: set, out: exactly("1\n"), err: without("nowhere")},
	})
}

func TestAnOldLocalFileIsNotTakenForTheTargetOfACopy(t *testing.T) {
	set := map[string]string{"site/in.csv": "site\n", "out.csv": "old\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: atSite + `at -- cp in.csv out.csv && starling cp $d/out.csv -`, files: set, out: exactly("site\n"), err: without("out.csv")},
		{typed: atSite + `at --script-only -- mv -f in.csv out.csv && starling cp $d/out.csv -`, files: set, out: exactly("site\n"), err: without("not uploaded")},
		{typed: atSite + `at -- cp -vt . out.csv >&2 && starling cp $d/out.csv -`, files: set, out: exactly("old\n")},
	})
}
