package typed

import "testing"

func TestEveryRunHasItsIndexAsSlurmNamesIt(t *testing.T) {
	const show = `sh -c 'echo ${SLURM_ARRAY_TASK_ID:-none}' && starling logs s$$`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run -q --name s$$ --array 4,7 -- ` + show, out: exactly("4: 4\n7: 7\n"), err: without("not replaced")},
		{typed: `starling run -q --name s$$ --values a,b -- ` + show, out: exactly("1: 1\n2: 2\n")},
		{typed: `starling run -q --name s$$ --array 1-2 --env SLURM_ARRAY_TASK_ID=9 -- ` + show, out: exactly("1: 9\n2: 9\n")},
		{typed: `starling run -q --name s$$ -- ` + show, out: exactly("none\n")},
	})
}

func TestPromise30RunsThatWouldNotDifferGetALineThatWorks(t *testing.T) {
	const run, logs = `starling run -q --name d$$ `, ` && starling logs d$$`
	files := map[string]string{"obs.txt": "m31\nm33\n", "a.csv": "A\n", "b.csv": "B\n", "ids.txt": "obsid\n1001\n1002  # bad\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: thenAsAdvised(run+`--each obs.txt -- echo {}`) + logs, files: files, out: exactly("1: m31\n2: m33\n")},
		{typed: thenAsAdvised(run+`--each '*.csv' -- cat {}`) + logs, files: files, out: exactly("1: A\n2: B\n")},
		{typed: thenAsAdvised(run+`--values x,y -- echo {}.fits`) + logs, out: exactly("1: x.fits\n2: y.fits\n")},
		{typed: thenAsAdvised(run+`--array 3-4 -- echo {}`) + logs, out: exactly("1: 3\n2: 4\n")},
		{typed: thenAsAdvised(run+`--values 1-3 -- echo {value}`) + logs, out: exactly("1: 1\n2: 2\n3: 3\n")},
		{typed: thenAsAdvised(run+`--values obs.txt -- echo {value}`) + logs, files: files, out: exactly("1: m31\n2: m33\n")},
		{typed: run + `--values 1300000000..1300000008..8 -- echo {value}` + logs, out: exactly("1: 1300000000\n2: 1300000008\n")},
		{typed: `starling run --print-request --values @ids.txt -- echo {value}`, files: files, err: with("ids.txt:1", "heading", "ids.txt:3", "#")},
		{typed: `starling run --print-request --values a,b --values 1,2 -- echo {value}`, err: with("joined", "--table")},
		{typed: `starling run --print-request --values 2026-01,'"1-3"' -- sh -c 'find . -name {value} -exec ls {} +'`, err: exactly("")},
		{typed: thenAsAdvised(`starling run --output image.fits=home:p$$/ -- sh -c 'echo x > image.fits'`) + ` && starling cp home:p$$/image.fits -`, out: exactly("x\n")},
	})
}

func TestARepeatedKeyReadsAndReplacesNothing(t *testing.T) {
	const report = `starling run --key k$$ --workdir . --sync -- sh -c 'echo draft > report.txt'`
	const reads = `starling run --detach --key k$$ --data in.txt -- true`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: report + ` && echo final > report.txt && ` + report + `; cat report.txt`, out: exactly("final\n"), err: with("nothing new was submitted")},
		{typed: `mkdir a b && cd a && ` + report + ` && cd ../b && ` + report + ` && cat report.txt`, out: exactly("draft\n")},
		{typed: `mkdir a b && cd a && ` + report + ` && cd ../b && rm -r ../a && XDG_STATE_HOME=$PWD/../state ` + report + ` && cat report.txt`, out: exactly("draft\n")},
		{typed: report + ` && ` + report + ` && cat report.txt`, out: exactly("draft\n")},
		{typed: `a=$(` + reads + `) && rm in.txt && b=$(` + reads + `) && test $a = $b`, files: map[string]string{"in.txt": "x"}},
	})
}

func TestPromise14ARedirectedOutputHoldsOneAttempt(t *testing.T) {
	const flaky = ` --retries 1 -- sh -c 'echo id,flux; [ $STARLING_ATTEMPT -gt 1 ] || exit 75; echo 2,3.5' </dev/null`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling exec` + flaky + ` >f && cat f`, out: exactly("id,flux\n2,3.5\n")},
		{typed: `starling exec --retries 1 -- sh -c 'while echo more; do sleep 0.1; done' </dev/null | head -1`, out: exactly("more\n")},
		{typed: `starling exec` + flaky, status: 125, err: with("several attempts")},
		{typed: `starling run` + flaky, out: exactly("id,flux\n2,3.5\n")},
		{typed: `starling exec --retries 1 --retry-on 75 -- sh -c 'echo begun; exit 3' </dev/null`, status: 3, out: exactly("begun\n")},
	})
}

func TestACommandChecksAllItsJobsBeforeItActs(t *testing.T) {
	const waits, phase = `starling run --detach --start now+1h --name c$$ --array 1-3 -- true >/dev/null; `, `; starling jobs c$$ -o json; starling cancel c$$`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: waits + `starling cancel c$$ 3` + phase, out: without(`"phase": "CANCELLED"`), err: with("nothing was done", "_3")},
		{typed: waits + `starling hold c$$; starling release c$$ nobody; starling explain c$$; starling cancel c$$`, out: with("is held"), err: with("nothing was done")},
		{typed: waits + `starling share c$$ bob` + phase, err: with("nothing was done", "whole proposal")},
		// Scripts clean up with the names of jobs that they may not have submitted.
		{typed: waits + `starling cancel never c$$; echo $?; starling wait c$$`, status: 1, out: with("2\n")},
	})
}

func TestAWordWhoseMeaningIsCertainIsTaken(t *testing.T) {
	const wrote = `starling run -q --name t$$ -- sh -c 'echo dots > plot.png'; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling sites`, out: with("NODE")},
		{typed: wrote + `starling status t$$`, out: with("COMPLETED")},
		{typed: wrote + `starling why t$$`, out: with("COMPLETED")},
		{typed: wrote + `starling jobs --json --state completed --name t$$`, out: with(`"phase": "COMPLETED"`)},
		{typed: wrote + `starling jobs --csv --name t$$ && starling jobs --running && starling jobs --failed`, out: with("COMPLETED,0,")},
		{typed: wrote + `starling download t$$ >/dev/null && cat plot.png`, out: exactly("dots\n")},
		{typed: wrote + `echo mine >plot.png; starling download t$$ plot.png; cat plot.png`, out: exactly("mine\n"), err: with("--get plot.png")},
		{typed: `starling notebook --print-request`, out: with("jupyter-notebook")},
		{typed: `starling run --mem 2000 --time 30:00 -c2 -- sh -c 'echo $STARLING_MEMORY_GIB $STARLING_WALLTIME_SECONDS $STARLING_CORES --mem'`, out: exactly("2 1800 2 --mem\n")},
		{typed: `export TOKEN='a b'; starling exec --env TOKEN -- printenv TOKEN </dev/null`, out: exactly("a b\n")},
		{typed: `starling run --env UNSET_HERE -- true`, status: 2, err: with("UNSET_HERE")},
		{typed: `starling run --mem 4 -- true`, status: 2, err: with("starling run --memory 4 -- true")},
		{typed: wrote + `starling scancel t$$`, status: 2, err: with("starling cancel t")},
	})
}
