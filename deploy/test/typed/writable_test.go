package typed

import "testing"

func TestAnInputCanBeWritable(t *testing.T) {
	sets := map[string]string{"a.ms/flags": "raw\n", "a.ms/data": "A\n", "b.ms/data": "B\n", "sky": "old\n"}
	const results = ` && cd out && grep -r . | sort`
	typedAt(t, processes, []line{
		{typed: `starling run --data a.ms:rw --data b.ms:rw --data sky:rw --download out -- sh -c 'echo flagged > /input/a.ms/flags; echo done > log'` + results,
			files: sets, out: exactly("input/a.ms/data:A\ninput/a.ms/flags:flagged\nlog:done\n"), err: without("partial")},
		{typed: `chmod 444 sky && starling run --data sky:/model:rw --download out -- sh -c 'echo new >> /model/sky'` + results,
			files: sets, out: exactly("model/sky:new\nmodel/sky:old\n")},
		{typed: `starling cp -r a.ms home:$$/ && starling run --each "home:$$/*.ms:rw" --download out -- rm {file}/flags && starling cp home:$$/a.ms/flags -` + results,
			files: sets, out: exactly("raw\n1/input/a.ms/data:A\n")},
	})
}

func TestResultsAreFoundWhetherTheirJobHadUploadsOrNot(t *testing.T) {
	const both = `starling run --name a$$ -- sh -c 'echo A > x' && starling run --name b$$ -- sh b.sh && `
	script := map[string]string{"b.sh": "echo B > x"}
	typedAt(t, []*site{bare}, []line{
		{typed: both + `starling run --data session:a$$ --data session:b$$ -- sh -c 'cd /input; cat */.work/x a*/* b*/work/x; find . -name x | wc -l'`,
			files: script, out: exactly("A\nB\nA\nB\n2\n")},
		{typed: both + `starling run --data session:a$$/work/x --data session:b$$/x -- sh -c 'cat /input/a*/work/x /input/b*/x'`, files: script, out: exactly("A\nB\n")},
	})
}

func TestPromise13OnlyAJobThatNamesTheLinkToResultsHasIt(t *testing.T) {
	const fit = `starling run --name a$$ -- sh -c 'echo A > x.cat' && starling run --name b$$ --array 1-2 -- sh b.sh && merge() { starling run --data session:a$$ --data session:b$$ "$@"; }; `
	const all = "A\nB\nB\n"
	files := map[string]string{
		"b.sh": "echo B > x.cat", "lib/merge.sh": "cd /input; cat a*/.work/x.cat b*/*/.work/x.cat", "other/count.sh": "find /input -type l # self.work, .worker",
	}
	typedAt(t, []*site{bare}, []line{
		{typed: fit + `merge -- sh -c 'grep -Rh . /input | sort; cp -rL /input copy'`, files: files, out: exactly(all)},
		{typed: fit + `merge --data session:b$$/2:/one --workdir other -- sh -c 'sh count.sh; find /one -type l'`, files: files, out: exactly("")},
		{typed: fit + `merge --workdir lib -- sh merge.sh`, files: files, out: exactly(all)},
		{typed: fit + `merge --data lib/merge.sh:/bin2 -- sh /bin2/merge.sh`, files: files, out: exactly(all)},
		{typed: fit + "merge -- sh -c 'cd /input/a*\n.work/x.cat 2>&1 | grep -o denied'", files: files, out: exactly("denied\n")},
		{typed: fit + steps + `g=$(step 'printf "cat /input/a*/.%s/x.cat" work > made.sh'); merge --workdir . --after $g -- sh made.sh`,
			files: map[string]string{"b.sh": files["b.sh"]}, out: exactly("A\n")},
		{typed: fit + `merge --env LINK=.work -- sh -c 'cat /input/a*/$LINK/x.cat'`, files: files, out: exactly("A\n")},
	})
}

func TestASiteCanKeepTheLinkToResultsForAllJobs(t *testing.T) {
	typedAt(t, []*site{linking}, []line{
		{typed: `starling run --name a$$ -- touch x && starling run --data session:a$$:/in -- sh -c 'ls -A /in/*'`, out: exactly(".work\nx\n")},
	})
}

func TestAnUnchangedWritableInputIsNamedOrKept(t *testing.T) {
	sets := map[string]string{"a.ms/rfi": "", "a.ms/data": "A\n", "b.ms/data": "B\n"}
	const flag, next = `starling run --name f$$ `, `; starling run --data session:f$$ -- sh -c 'cat /input/*/*/input/*/data'`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: flag + `--data b.ms:rw -- true`, files: sets, err: with("not among the results: input/b.ms", ":rw,keep")},
		{typed: flag + `--each '*.ms:rw' -- rm -f {file}/rfi`, files: sets, err: all(with("input/b.ms"), without("input/a.ms"))},
		{typed: flag + `--each '*.ms:rw' -- rm -f {file}/rfi 2> log` + next, files: sets, out: exactly("A\n"), err: with("input/b.ms", ":rw,keep")},
		{typed: flag + `--detach --start now+1h --data b.ms:rw -- true; starling run --detach --data session:f$$ -- true; starling cancel f$$`, files: sets, err: with("only the :rw inputs that it changes")},
		{typed: flag + `--each '*.ms:rw,keep' -- rm -f {file}/rfi` + next, files: sets, out: exactly("A\nB\n"), err: without(":rw")},
	})
}

func TestEachPassesOverARunWithoutFiles(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --name a$$ --array 0-1 -- sh -c 'test $STARLING_ARRAY_INDEX = 0 || echo found > x.cat'; starling run --name b$$ --each "session:a$$/*.cat" -- cat {file} && starling logs b$$`,
			out: with("found"), err: with("in run 0")},
	})
}
