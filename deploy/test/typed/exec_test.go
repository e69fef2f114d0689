package typed

import "testing"

// Whoever puts `starling exec --` before a command of a script must see no difference.
func TestExecIsAsIfTheProgramRanHere(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: `starling exec -- sh -c 'printf "a\0b"; printf "c\n\nd" >&2'`, out: exactly("a\x00b"), err: exactly("c\n\nd")},
		{typed: `starling exec -- sh -c 'echo out; exit 3'`, status: 3, out: exactly("out\n"), err: exactly("")},
		{typed: `starling exec -- sh -c 'kill -9 $$'`, status: 137, out: exactly("")},
		{typed: `printf 'b\na\n' | starling exec -- sort`, out: exactly("a\nb\n"), err: exactly("")},
		{typed: `starling exec -- python3 - 6 < times.py`, files: map[string]string{"times.py": "import sys\nprint(7 * int(sys.argv[1]))\n"}, out: exactly("42\n"), err: exactly("")},
		{typed: `starling exec -- cat < /dev/null`, out: exactly(""), err: exactly("")},
		{typed: `starling exec -- no-such-program`, status: 127, out: exactly(""), err: once("the program can't be started: ")},
		{typed: `starling exec -- sh -c 'exit 127'`, status: 127, out: exactly(""), err: exactly("")},
		{typed: `starling exec -- false || echo "failed: $?"`, out: exactly("failed: 1\n"), err: exactly("")},
		{typed: `starling exec --cores 5000 -- true`, status: 125, out: exactly(""), err: with("NO: ", "5000 needed")},
		{typed: `starling exec --colour -- true`, status: 125, out: exactly(""), err: with("unknown flag: --colour")},
		{typed: `starling exec --node http://127.0.0.1:1 -- true`, status: 125, out: exactly(""), err: with("no node answers")},
		{typed: `starling exec -- seq 100000 | tail -n 1`, out: exactly("100000\n"), err: exactly("")},
		{typed: `starling exec --name $$ -- yes | head -n 1; starling wait $$`, status: 1, out: with("y\n", "is CANCELLED"), err: exactly("")},
		{typed: `timeout -s INT 2 starling exec --name stopped -- sleep 1000; echo $?; starling wait stopped`, status: 1, out: with("124\n", "is CANCELLED")},
		{typed: `starling exec --name urged -- sleep 1000 & until starling jobs urged | grep -q RUNNING; do sleep 0.1; done
			for i in $(seq 20000); do kill $!; done; wait $!; echo $?; starling wait urged`, status: 1, out: with("143\n", "is CANCELLED")},
		{typed: `timeout --preserve-status 2 starling exec -- sleep 1000`, status: 143, out: exactly(""), err: exactly("")},
	})
}

func TestWaitForWhatWasLeftRunning(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `a=$(starling run --detach -- sleep 0.2); b=$(starling run --detach -- true); starling wait $a $b`, out: with("is COMPLETED\n"), err: exactly("")},
		{typed: `starling wait $(starling run --detach -- false)`, status: 1, out: with("is FAILED\n"), err: exactly("")},
		{typed: `starling wait`, status: 2, out: exactly("")},
	})
}

// The program takes longer than it had at first.
func TestExtendWhatRuns(t *testing.T) {
	typedAt(t, []*site{bare}, []line{{
		typed: `starling run --detach --name $$ --for 8s -- sleep 9 >/dev/null 2>&1
			until starling jobs $$ | grep -q RUNNING; do sleep 0.1; done
			starling extend $$ 1m; starling wait $$`,
		out: with(" can run for 1m08s, until ", "is COMPLETED"),
	}})
}

func TestExtendWhatWaits(t *testing.T) {
	const later = `starling run --detach --name $$ --start now+2h --for 30m -- true >/dev/null 2>&1; `
	typedAt(t, []*site{bare}, []line{
		{typed: later + `starling extend $$ 1h; starling jobs $$; starling cancel $$`, out: with(" can run for 1h30m, until ", "is CANCELLED"), err: with("time limit raised to 1h30m")},
		{typed: later + `starling extend $$ 300d; echo "$?"; starling cancel $$`, out: with("1\n", "is CANCELLED"), err: with("bare runs nothing for longer than")},
		{typed: `starling extend`, status: 2, out: exactly(""), err: with("starling extend fit 1h")},
		{typed: `starling extend fit soon`, status: 2, out: exactly("")},
	})
}
