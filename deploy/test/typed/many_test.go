package typed

import "testing"

func TestAnArrayHasARunForEachValue(t *testing.T) {
	hostile := map[string]string{"v.txt": "a b\n$(touch x); `id` *\n-n\nhttps://example.org/a\n{index}\n"}
	const each = "1: a b\n2: $(touch x); `id` *\n3: -n\n4: https://example.org/a\n5: {index}\n"
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --name v$$ --values @v.txt -- printf '%s\n' {value} && starling logs v$$`, files: hostile, out: exactly(each)},
		{typed: `starling run --name v$$ --values @v.txt -- sh -c 'printf "%s\n" "$STARLING_VALUE"' && starling logs v$$`, files: hostile, out: exactly(each)},
		{typed: `starling run --values @v.txt -- sh -c 'echo {value}'`, files: hostile, status: 1, err: with(`"$STARLING_VALUE"`)},
		{typed: `starling run --name v$$ --values a,b,c --array 2-3 --data '{value}.txt' --output out=home:v$$/{value}/ -- cp /input/{value}.txt out/x &&
			starling cp home:v$$/c/x - && starling run --name w$$ --after-each v$$ --data home:v$$/{value}/x -- sh -c 'echo {value} $(cat /input/x)' && starling logs w$$`,
			files: map[string]string{"b.txt": "B\n", "c.txt": "C\n"}, out: exactly("C\n2: b B\n3: c C\n")},
		{typed: `starling run --name v$$ --values x,y -- true && starling run --name w$$ --after-each v$$ --each '*.txt' -- echo {value} {name} && starling logs w$$`,
			files: map[string]string{"b.txt": "", "c.txt": ""}, out: exactly("1: x b.txt\n2: y c.txt\n")},
		{typed: `starling run --values a,a --output out=home:v$$/{value}/ -- true`, status: 1, err: with("both send results to one place")},
		{typed: `starling run --values a --each v.txt -- true`, files: hostile, status: 2, err: with("leave out --each or --values")},
		{typed: `starling run --name v$$ --each '*.txt' -- echo {value} {{value}} && starling logs v$$`, files: hostile, out: exactly("1: {value} {{value}}\n")},
	})
}

func TestAKeyMakesARepeatedSubmissionReturnTheFirstJob(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `a=$(starling run --detach --key "nuit à $$" -- sleep 1) && b=$(starling run --detach --key "nuit à $$" --retries 1 -- false) && [ $a = $b ] && starling wait $a`,
			out: with("COMPLETED"), err: once("nothing new was submitted")},
		{typed: `for i in 1 2; do starling run --detach --key k$$ --name k$$ --values a,b -- true & done | uniq | wc -l`, out: exactly("1\n")},
		{typed: `starling run --pick cheapest job.sh`, files: job("#STARLING --key k\ntrue"), status: 2, err: with("--key and --pick")},
		{typed: `starling run --key "" -- true`, status: 2, err: with("--key is empty")},
	})
}

func TestPatternsSelectJobsByName(t *testing.T) {
	const three = `for n in p$$-1 p$$-a/b q$$ "p$$-*"; do starling run --detach --start now+1h --name "$n" -- true >/dev/null; done; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: three + `starling jobs --match "p$$-*" | grep -cE "ACCEPTED|WAITING"; starling hold --match "p$$-?" | wc -l; starling release --match "?$$*" | wc -l
			starling cancel "p$$-*" | wc -l; starling cancel --match "p$$-*"; starling cancel --match "?$$*"`,
			out: exactly("3\n2\n2\n1\ncancelled 2 jobs\ncancelled 1 job\n")},
		{typed: `for i in 1 2 3 4 5 6; do starling run --detach --start now+1h --name h$$-$i -- true >/dev/null && starling hold --match "h$$-*"; done | wc -l
			starling cancel --match "h$$-*"`, out: exactly("6\ncancelled 6 jobs\n")}, // also in the moment before it is WAITING
		{typed: `starling cancel --match ""`, status: 2},
		{typed: `starling cancel --match "[a"`, status: 2, err: with("not a valid pattern")},
		{typed: `starling hold --match "none$$*"`, status: 1, err: with("no such job")},
	})
}

func TestTheRunsOfAnArrayAsATableAndInOneDirectory(t *testing.T) {
	const ran = `starling run -q --name r$$ --values 1..12 -- sh -c 'mkdir -p d/c{value}.ms; echo {value} | tee c{value}.fits d/c{value}.ms/t log.txt; test {value} != 2'; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: ran + `starling jobs r$$ -o csv | cut -d, -f4,7,8,17 | head -3`, out: exactly("index,phase,exitStatus,attempts\n1,COMPLETED,0,1\n2,FAILED,1,1\n")},
		{typed: ran + `starling files r$$ --get '*.fits' --get '*.ms' -d all && ls all | wc -l && cat all/c7.fits all/c12.ms/t`, out: exactly("24\n7\n12\n")},
		{typed: ran + `starling files r$$ --get '*.fits' --get '*.txt' -d all || ls`, out: exactly(""), err: with("1/log.txt and 2/log.txt would both be saved as log.txt")},
		{typed: ran + `starling files r$$ --get '*.png'`, status: 1, err: with(`no file "*.png"`)},
		{typed: ran + `starling files r$$_3 --get '*.fits' && ls`, out: exactly("c3.fits\n")},
	})
}

func TestARunGetsAGroupOfFiles(t *testing.T) {
	five := map[string]string{"in/a": "1\n", "in/b": "2\n", "in/c d": "3\n", "in/e.ms/t": "4\n", "in/f": "5\n"}
	namesakes := map[string]string{"n1/c.fits": "1\n", "n2/c.fits": "2\n", "n2/d.fits": "3\n"}
	const stored, logs = `starling cp -r * home:g$$/; `, ` && starling logs g$$`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --name g$$ --each in --files-per-run 2 -- grep -rh . {files}` + logs, files: five, out: exactly("1: 1\n1: 2\n2: 3\n2: 4\n3: 5\n")},
		{typed: stored + `starling run --name g$$ --each home:g$$/in --files-per-run 2 --array 2 -- sh -c 'echo "$STARLING_FILES"; ls /input'` + logs, files: five,
			out: exactly("2: /input/c d\n2: /input/e.ms\n2: c d\n2: e.ms\n")},
		{typed: stored + `starling run --name g$$ --each "home:g$$/n*/*" --files-per-run 9 -- grep . {files}` + logs, files: namesakes,
			out: exactly("1: /input/1-c.fits:1\n1: /input/2-c.fits:2\n1: /input/d.fits:3\n"), err: with("as in 1-c.fits")},
		{typed: stored + `starling run --name g$$ --workdir home:g$$ --each "home:g$$/n*/c*" --files-per-run 9 -- grep . {files}` + logs, files: namesakes,
			out: exactly("1: /work/n1/c.fits:1\n1: /work/n2/c.fits:2\n"), err: without("1-c.fits")},
		{typed: `mkdir in; for i in $(seq 120); do echo $i >in/$i; done; ` + stored + `starling run --name g$$ --each home:g$$/in --files-per-run 100 -- sh -c 'cat {files} | wc -l'` + logs,
			out: exactly("1: 100\n2: 20\n")},
		{typed: `starling run --name g$$ --each 'in/[abf]' --files-per-run 2 -- sh -c 'cat {files}; ! grep -q 5 {files}'; echo 6 >in/f; starling rerun --failed g$$` + logs,
			files: five, out: with("1: 1\n1: 2\n2: 6\n")},
		{typed: `starling run --name g$$ --each 'in/[abcf]*' --files-per-run 2 -- sh -c 'cat "$@"; ! grep -q 2 "$@"' sh {files}; echo 6 >in/b; starling rerun --failed g$$` + logs,
			files: five, out: with("1: 1\n1: 6\n", "2: 3\n2: 5\n")},
		{typed: `starling run -q --name g$$ --each 'n*/c*' --files-per-run 2 -- grep . {files}; echo 7 >n2/c.fits; starling rerun g$$_1`,
			files: namesakes, out: with("/input/1-c.fits:1\n/input/2-c.fits:7\n")},
		{typed: `starling run --name g$$ --each 'n*/o.ms' --files-per-run 2 -- grep -r . {files}` + logs,
			files: map[string]string{"n1/o.ms/t": "1\n", "n2/o.ms/t": "2\n"}, out: exactly("1: /input/1-o.ms/t:1\n1: /input/2-o.ms/t:2\n")},
		{typed: `touch n1/1-c.fits; starling run --each 'n1/c*' --each 'n2/c*' --each 'n1/1*' --files-per-run 3 -- true`,
			files: namesakes, status: 1, err: with(`would both be called "1-c.fits"`)},
		{typed: `mkdir in; for i in $(seq 600); do touch in/$(printf %0250d $i); done; starling run --each in --files-per-run 600 -- true`,
			status: 1, err: with("too long for $STARLING_FILES: use --files-per-run 4")},
		{typed: `starling run --name f$$ --each in --files-per-run 4 -- sh -c 'ls /input | wc -l >n' && starling run --name g$$ --each session:f$$/n -- cat {file}` + logs,
			files: five, out: exactly("1: 4\n2: 1\n")},
		{typed: `starling run --name f$$ --values 1..3 -- sh -c 'echo {value} >v{value}' && starling run --name g$$ --each "session:f$$/v*" --files-per-run 2 -- cat {files}` + logs,
			out: exactly("1: 1\n1: 2\n2: 3\n")},
		{typed: thenAsAdvised(`starling run -q --name g$$ --each 'in/[ab]' --files-per-run 2 -- cat {file}`) + logs, files: five, out: exactly("1: 1\n1: 2\n")},
		{typed: `starling run --values a=1,2 --values b=x,y -- echo {a} {b}`, status: 2, err: with("{a} isn't replaced", "--values @FILE")},
		{typed: `starling run --each in --files-per-run 2 --data 'cal/{index}' -- true`, files: five, status: 2, err: with("with --files-per-run, local files")},
		{typed: `starling offers --each in --files-per-run 2 -- true`, files: five, out: with("3 runs at")},
		{typed: `starling run --each in --files-per-run 2 -- sh -c 'cat {files}'`, files: five, status: 1, err: with(`"$@"`)},
		{typed: `starling run --each in --files-per-run 2 -- touch {stem}.out`, files: five, status: 1, err: all(with("use {files} or {index}"), without("(at /", "trace"))},
		{typed: `starling run --each in --files-per-run 2 --array 4 -- true`, files: five, status: 1, err: all(with("make 3 runs"), without("(at /"))},
		{typed: `starling run --name g$$ --each in/e.ms -- echo {files} {{files}}` + logs, files: five, out: exactly("1: {files} {{files}}\n")},
	})
}
