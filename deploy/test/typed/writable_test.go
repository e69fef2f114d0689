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
