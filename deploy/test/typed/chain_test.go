package typed

import "testing"

// steps defines step, which submits a line of the shell with the directory, and last, which also follows it.
const steps = `last() { s=$1; shift; starling run --workdir . "$@" -- sh -c "$s"; }; step() { last "$@" --detach; }; `

func TestAChainSharesItsDirectory(t *testing.T) {
	set := map[string]string{"obs.ms/flags": "raw\n", "obs.ms/SUB/data": "D\n", "config": "1\n"}
	const flag = steps + `a=$(step 'echo flagged > obs.ms/flags' --name flag$$); `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: flag + `echo 2 > config; rm -r obs.ms/SUB; last 'grep -r . | sort' --after $a`,
			files: set, out: exactly("config:2\nobs.ms/flags:flagged\n"), err: with("inherits the directory of flag")},
		{typed: flag + `b=$(step 'mv obs.ms cal.ms; ln -s cal.ms obs.ms; rm config; mkdir config' --after $a)
			last 'cat obs.ms/flags > config/seen' --after $b --name c$$ && starling sync c$$ && grep -r . | sort && readlink obs.ms`,
			files: set, out: exactly("cal.ms/SUB/data:D\ncal.ms/flags:flagged\nconfig/seen:flagged\ncal.ms\n")},
		{typed: steps + `a=$(step 'rm config'); last ls --after $(starling run --detach --after $a -- true)`, files: set, out: exactly("obs.ms\n")},
		{typed: flag + `starling wait $a >&2; starling sync $a && echo mine >> obs.ms/flags && last 'cat obs.ms/flags' --after $a`, files: set, out: exactly("flagged\nmine\n")},
		{typed: steps + `a=$(step 'i=$STARLING_ARRAY_INDEX; echo $i > f$i; echo same > config; [ $i != 2 ]' --array 1-3); b=$(step 'true' --after-any $a)
			last 'cat f*' --after ${a}_3 && last 'cat f* config' --after-any $a,$b --name c$$ && starling sync --failed c$$ && cat f*`, files: set, out: exactly("3\n1\n2\n3\nsame\n1\n2\n3\n")},
		{typed: steps + `a=$(step 'echo $STARLING_ARRAY_INDEX > f' --array 1-2); last 'cat /input/*/*/work/f' --after $a --data session:$a`, files: set, out: exactly("1\n2\n")},
		{typed: steps + `a=$(step 'i=$STARLING_ARRAY_INDEX; echo a >> f$i; grep $i config' --array 1-2); b=$(step 'echo b >> $(ls f*)' --after-each $a); starling wait $a $b >&2
			echo 2 > config; starling rerun $a --failed >&2 && last true --sync --after $(starling rerun $b --failed --detach) && cat f1 f2`, files: set, out: exactly("a\nb\na\nb\n")},
		{typed: flag + `last 'cat obs.ms/flags' --after $a --fresh-workdir`, files: set, out: exactly("raw\n"), err: without("inherit")},
		{typed: flag + `last 'grep mine obs.ms/flags' --after $a --name b$$; starling sync $a && echo mine >> obs.ms/flags && starling rerun b$$`, files: set, out: exactly("mine\n")},
		{typed: steps + `last true --after $(step true --data config:rw) --requeue`, files: set, err: with("doesn't inherit the :rw inputs", "keeps only $STARLING_CHECKPOINT")},
		{typed: flag + `echo mine > obs.ms/flags; last true --after $a`, files: set, status: 1, err: without("next try")},
		{typed: steps + `last 'echo 2 | tee config > new' --sync --name s$$; echo 3 > config; rm new; last 'ls; cat config' --after s$$`, files: set, out: exactly("config\nobs.ms\n3\n")},
		{typed: steps + `last 'rm config' --sync --name d$$; last ls --after d$$`, files: set, out: exactly("obs.ms\n")},
		{typed: flag + `cd obs.ms; last 'cat flags' --after $a`, files: set, out: exactly("raw\n"), err: with("doesn't inherit the directory of flag")},

		{typed: flag + `last 'echo ran' --after $a,$(step 'rm obs.ms/flags' --name other$$)`,
			files: set, status: 1, out: exactly(""), err: with("two different ways: obs.ms/flags", "by job flag", "by job other")},
		{typed: flag + `echo mine > obs.ms/flags; last 'echo ran' --after $a`, files: set, status: 1, out: exactly(""), err: with("obs.ms/flags", "on your machine")},
		{typed: steps + `last 'rm -r config obs.ms' --name r$$; echo mine > config; ! starling sync r$$ && ls && cat config`,
			files: set, out: exactly("config\nobs.ms\nmine\n"), err: all(with("not up to date"), without("deleted:"))},
		{typed: steps + `last 'echo half > config; false' --name h$$; ! starling sync h$$ && cat config && starling sync --failed h$$ && cat config`, files: set, out: exactly("1\nhalf\n")},
	})
}

func TestPromise13AJoinThatReadsItsPredecessorsLeavesTheirConflictsOut(t *testing.T) {
	const both = steps + `a=$(step 'echo A | tee out config > a; mkdir x; touch x/f' --name a$$); b=$(step 'echo B | tee out config x > b' --name b$$)
		join() { last "$@" --after $a,$b --data session:a$$ --data session:b$$ --name j$$; }; `
	set := map[string]string{"config": "1\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: both + `join 'grep -r . | sort; cat /input/*/work/out'`, files: set, out: exactly("a:A\nb:B\nconfig:1\nA\nB\n"), err: with("left out", "config, out, x")},
		{typed: both + `join 'cat /input/*/work/out > out' && last 'cat out config' --after j$$ && starling sync j$$ && ls && cat out`,
			files: set, out: exactly("A\nB\n1\na\nb\nconfig\nout\nA\nB\n")},
		{typed: both + `starling wait $a $b >&2; starling sync $a && join 'cat out b'`, files: set, out: exactly("A\nB\n"), err: with("left out")},
		{typed: both + `join true && last ls --after j$$ && starling sync j$$`, files: set, out: exactly("a\nb\nconfig\n")},
		{typed: both + `join 'test $STARLING_ARRAY_INDEX = 2 || echo J > out' --array 1-2 && starling sync j$$ && cat out`, files: set, out: exactly("J\n")},
		{typed: both + `join 'echo $STARLING_ARRAY_INDEX > out' --array 1-3 && starling sync j$$`, files: set, status: 1, err: with("two different ways: out")},
		{typed: both + `last true --after $a,$b --data session:$a`, files: set, status: 1, err: with("two different ways")},
	})
}

func TestADriverSubmitsItsChainWithSbatch(t *testing.T) {
	scripts := map[string]string{
		"split.sh":      "#!/bin/sh\n#SBATCH --array=0-1\n#STARLING --env WHAT=part\nmkdir -p spw$SLURM_ARRAY_TASK_ID; echo $WHAT > spw$SLURM_ARRAY_TASK_ID/vis\n",
		"spw1/solve.sh": "#!/bin/sh\n#SBATCH -J overridden\ncat vis $SLURM_SUBMIT_DIR/vis; echo $SLURM_JOB_NAME $1\n",
	}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `ln -s "$(command -v starling)" ../sbatch; a=$(../sbatch split.sh | cut -d ' ' -f4); cd spw1
			starling sync $(starling sbatch --parsable -W -d afterok:${a}_1 --kill-on-invalid-dep=yes -J solve -o log solve.sh -x) && cat log`,
			files: scripts, out: exactly("part\npart\nsolve -x\n")},
		{typed: `starling sbatch --nonsense split.sh`, files: scripts, status: 2, err: with("--nonsense is not an option")},
	})
}

func TestAChainRemembersWhatWasSynced(t *testing.T) {
	ignoring := map[string]string{".starlingignore": "*.fits\n"}
	const first = steps + `last 'echo first | tee map.fits > notes' --sync --name a$$; `
	const diverged = first + `last 'echo second >> map.fits' --after a$$ --name b$$; echo mine > notes; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: first + `last 'echo second > notes' --after a$$ --sync --name b$$; last true --after b$$ --name c$$; starling provenance c$$`, out: with("echo first", "echo second")},
		{typed: first + `last 'echo second > notes' --after a$$ --sync --name b$$; last 'cat map.fits notes' --after b$$ --name c$$; starling rerun c$$`,
			files: ignoring, out: exactly("first\nsecond\nfirst\nsecond\n")},
		{typed: first + `last 'echo second >> map.fits; rm notes' --after a$$ --sync && cat map.fits notes`, files: ignoring, out: exactly("first\nsecond\nfirst\n")},
		{typed: first + `chmod 750 notes; last 'stat -c %a notes' --after a$$`, files: ignoring, out: exactly("750\n"), err: with("the job won't get map.fits")},
		{typed: first + `echo mine > notes; last 'cat *' --after a$$`, files: ignoring, out: exactly("mine\n"), err: with("the job won't get map.fits")},
		{typed: diverged + `last 'cat *' --after b$$`, files: ignoring, status: 1, err: with("the job won't get map.fits", "two different ways: map.fits")},
		{typed: diverged + `starling sync b$$ && cat map.fits && last 'cat *' --after b$$`, files: ignoring, out: exactly("first\nsecond\nmine\n"), err: with("the job won't get map.fits")},
		{typed: diverged + `starling sync b$$ && rm .starlingignore && last 'cat *' --after b$$`, files: ignoring, out: exactly("first\nsecond\nmine\n")},
	})
}

func TestAChainSaysWhereItDiffersFromASharedDisk(t *testing.T) {
	files := map[string]string{"count": "I\n", "job.sh": "#!/bin/sh\n$1 count\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: steps + `step true --array 1-2%1`, err: with("don't see each other's changes")},
		{typed: steps + `last true --after $(step 'echo I >> count' --array 1-2)`, files: files, err: with("the same change to count")},
		{typed: steps + `last 'echo I >> count' --array 1-2 --name a$$; starling sync a$$`, files: files, err: with("the same change to count")},
		{typed: steps + `last 'sort *.log; echo end >> all.log' --sync --after $(step 'echo $STARLING_ARRAY_INDEX >> all.log' --array 1-3) && sort *.log`,
			out: exactly("1\n2\n3\n1\n2\n3\nend\n"), err: with("side by side")},
		{typed: `starling sbatch --wait job.sh rm`, files: files, err: with("changes are not in this directory")},
		{typed: `starling sbatch --wait job.sh cat`, files: files, err: without("changes are not in this directory")},
	})
}
