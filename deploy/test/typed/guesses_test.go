package typed

import (
	"strings"
	"testing"
)

// thenAsAdvised types a guess, and then the first line that its message suggests. Only that line's output is seen.
func thenAsAdvised(guess string) string {
	return guess + ` >/dev/null 2>.said; cat .said >&2; advised=$(sed -n 's/^  *\(starling .*\)/\1/p' .said | head -1); [ -n "$advised" ] && eval "$advised"`
}

func TestPromise30AWrongWordGetsALineThatWorks(t *testing.T) {
	const (
		wrote  = `starling run -q --name w$$ -- sh -c 'echo dots > plot.png'; `
		failed = `starling run -q --name w$$ --array 1-2 -- sh -c 'echo $STARLING_ARRAY_INDEX; [ $STARLING_ARRAY_INDEX = 1 ]'; `
		waits  = `starling run --detach --start now+1h --name w$$-1 -- true >/dev/null; `
	)
	typedAt(t, []*site{sandboxed}, []line{
		{typed: thenAsAdvised(`starling submit --cpus 2 --mem 2000 --time 5 -- sh -c 'echo "a  b"'`), out: exactly("a  b\n")},
		{typed: wrote + thenAsAdvised(`starling files w$$ plot.png`) + ` && cat plot.png`, out: exactly("dots\n")},
		{typed: wrote + thenAsAdvised(`starling files w$$ plot.png -d plot.png`) + ` && cat plot.png/plot.png`, out: exactly("dots\n")},
		{typed: `mkdir up$$; echo x > up$$/a; ` + thenAsAdvised(`starling upload up$$`) + ` && starling ls home:up$$`, out: exactly("a\n")},
		{typed: thenAsAdvised(`starling du`), out: with("home@")},
		{typed: thenAsAdvised(`starling top`) + ` && ` + thenAsAdvised(`starling quota`)},
		{typed: failed + thenAsAdvised(`starling retry w$$`), status: 1, err: with("starling rerun --failed w", "FAILED: 1 of 2 runs completed")},
		{typed: failed + thenAsAdvised(`starling rerun --detach w$$`) + ` | tail -1 | xargs starling jobs -o json`,
			err: with("repeats and charges the 1 run that completed"), out: with(`"earlier"`)},
		{typed: waits + thenAsAdvised(`starling cancel "w$$-*"`), out: exactly("cancelled 1 job\n")},
		{typed: waits + thenAsAdvised(`starling cancel --name "w$$-*"`), out: exactly("cancelled 1 job\n")},
		{typed: waits + thenAsAdvised(`starling hold "w$$-*"`) + `; starling cancel w$$-1`, out: with("is held")},
	})
}

func TestPromise30ASlipWithFilesGetsALineThatWorks(t *testing.T) {
	const stored = `echo stored > .new; starling cp .new home:g$$/cube.fits; `
	project := map[string]string{"src/main.sh": "cat settings.txt", "settings.txt": "set\n", "fit.sh": "echo fit $1", "fields.txt": "COSMOS\r\nNGC 1275\r\n"}
	python := map[string]string{"src/main.py": "import helpers", "src/helpers.py": "print('helped')"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: stored + thenAsAdvised(`starling run --data home:g$$/cube.fits -- cat cube.fits`), files: map[string]string{"cube.fits": "old\n"},
			out: exactly("stored\n"), err: with("is your local file, not the one from --data")},
		{typed: stored + thenAsAdvised(`starling run --workdir . --data home:g$$/cube.fits -- sh -c 'cat cube.fits'`), files: map[string]string{"cube.fits": "old\n"},
			out: exactly("stored\n")},
		{typed: stored + thenAsAdvised(`starling run --data home:g$$/cube.fits -- cat cube.fits`), out: exactly("stored\n")},
		{typed: `starling run --data cube.fits -- cat cube.fits`, files: map[string]string{"cube.fits": "one\n"}, out: exactly("one\n"), err: without("you may mean")},
		{typed: `starling run --workdir home:o$$ -- cp in.csv out.csv && starling cp home:o$$/out.csv -`,
			files: map[string]string{"in.csv": "new\n", "out.csv": "old\n"}, out: exactly("new\n")},
		{typed: thenAsAdvised(`starling run -- sh src/main.sh`), files: project, out: exactly("set\n")},
		{typed: thenAsAdvised(`starling run -- python3 src/main.py`), files: python, out: exactly("helped\n")},
		{typed: `starling run -- sh -c 'cat nothing.txt'`, files: project, status: 1, err: without("you may mean")},
		{typed: thenAsAdvised(`starling run --print-request a.ipynb`), files: map[string]string{"a.ipynb": "{}"}, out: with("jupyter-notebook")},
		{typed: thenAsAdvised(`starling run -q --name i$$ --array 0-20:10%2 -- sh fit.sh {index}`) + ` && starling logs i$$`, files: project,
			out: exactly("1: fit 0\n2: fit 10\n3: fit 20\n")},
		{typed: thenAsAdvised(`starling run -q --name i$$ --array 4,7 -- echo '$SLURM_ARRAY_TASK_ID'`) + ` && starling logs i$$`, out: exactly("1: 4\n2: 7\n")},
		{typed: `starling run --array 5-6 -- echo f{index:03}`, err: all(with("not replaced"), without("--values"))},
		{typed: thenAsAdvised(`starling run --key k$$ -- sh src/main.sh`), files: project, out: exactly("set\n")},
		{typed: `starling run --array 1-2 -- sh -c 'echo $STARLING_ARRAY_INDEX'`, err: without("not replaced")},
		{typed: thenAsAdvised(`starling run -q --name e$$ --each fields.txt -- echo {file}`) + ` && starling logs e$$`, files: project, out: exactly("1: COSMOS\n2: NGC 1275\n")},
		{typed: thenAsAdvised(`starling run -q --name e$$ --each @fields.txt -- echo {name}`) + ` && starling logs e$$`, files: project, out: exactly("1: COSMOS\n2: NGC 1275\n")},
	})
}

func TestTheAdviceComesAfterTheFoldedFailures(t *testing.T) {
	endsWithAdvice := func(printed string) string {
		if !strings.HasSuffix(printed, "starling run --values 1..5 -- test '{value}' -gt 0\n") {
			return "want the advice last"
		}
		return ""
	}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --array 1-5 -- test {index} -gt 0`, status: 1, err: all(once("5 runs (1-5) have FAILED: "), once("has FAILED"), endsWithAdvice)},
	})
}

func TestAtATerminalAJobThatWorkedTakesFewLines(t *testing.T) {
	sandboxed.open(t)
	sandboxed.atTerminal(t, `cd $(mktemp -d); echo true > a.sh; script -qec "stty cols 80; starling run --name brief$$ -- sh a.sh" /dev/null >run; cat run
		script -qec "stty cols 80; starling explain brief$$" /dev/null >why; echo lines: $(wc -l <run) $(($(wc -l <why) <= 5))`).
		await("uploading your local a.sh", "lines: 3 1")
}

func TestAtATerminalWaitSaysHowAProgramFailed(t *testing.T) {
	t.Parallel()
	sandboxed.open(t)
	sandboxed.atTerminal(t, `starling wait $(starling run -q --detach -- sh -c 'exit 7')`).await("its program ended with exit status 7")
}
