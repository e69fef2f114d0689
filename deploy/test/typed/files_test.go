package typed

import "testing"

// What lies beside the user when she types is there where her program runs.
func TestFilesOfTheUsersAreWhereHerProgramRuns(t *testing.T) {
	fit := map[string]string{"fit.py": "import sys\nprint('fits', open(sys.argv[1]).read() if sys.argv[1:] else 'nothing')\nopen('plot', 'w').write('o')\n", "a.txt": "M31"}
	tree := map[string]string{"Makefile": "all:\n\tcat src/a.txt > made; cat made\n", "src/a.txt": "M31\n"}
	typedAt(t, processes, []line{
		{typed: `starling run -v -- python3 fit.py a.txt`, files: fit, out: exactly("fits M31\n"), err: with("work/plot, 1 B", "1 file, 1 B")},
		{typed: `starling run --name plot -- python3 fit.py >/dev/null && starling files plot --get plot >/dev/null && cat plot`, files: fit, out: exactly("o")},
		{typed: `starling run -- python3 - < fit.py`, files: fit, out: exactly("fits nothing\n")},
		{typed: `cat fit.py | starling run -- python3 /dev/stdin`, files: fit, out: exactly("fits nothing\n")},
		{typed: `printf 'one\ntwo\n' > list; while read x; do starling run -- echo $x; done < list`, out: exactly("one\ntwo\n")},
		{typed: `starling run --data a.txt --data . -- sh -c 'cat input/a.txt input/*/fit.py | wc -l'`, files: fit, out: exactly("3\n")},
		{typed: `starling run --name src --data src -- cat input/src/a.txt`, files: tree, out: exactly("M31\n")},
		{typed: `starling run -v --workdir . -- make -s all`, files: tree, out: exactly("M31\n"), err: with("work/made")},
		{typed: `starling run -- ls src`, files: tree, status: 1, err: with("src is a directory here, and isn't uploaded: --workdir . ")},
		{typed: `starling run --print-request -- cat "$PWD/a.txt"`, files: fit, err: with("/a.txt is a path on this machine: write a.txt, which is uploaded")},
		{typed: `starling run --print-request --workdir . -- cat "$PWD/a.txt" /etc/hosts`, files: fit, err: all(with("/a.txt is a path on this machine: write a.txt"), without("/etc/hosts"))},
		{typed: `mkdir bin; printf '#!/bin/sh\necho ran' > bin/go; chmod +x bin/go; starling run -- bin/go`, out: exactly("ran\n")},
		{typed: `ln -s a.txt link; mkdir empty; starling run --workdir . -- sh -c 'cat link; ls -d empty'`, files: fit, out: exactly("M31empty\n")},
		{typed: `starling run -v --output results -- sh -c 'echo x > results/x'`, err: with("work/results/x")},
		{typed: `truncate -s 10G big; starling run --data big -- ls`, status: 1, out: exactly(""), err: with("big has 10.0 GiB", "at most 4.0 GiB")},
		{typed: `f=$(printf 'caf\351.txt'); echo x > $f; starling run --data $f -- ls`, status: 2, err: with(`--data: the file name "caf\xe9.txt" is not UTF-8`)},
		{typed: `starling run -- echo $(printf 'caf\351')`, status: 2, err: with(`"caf\xe9" is not UTF-8`)},
		{typed: `starling run --env A=$(printf 'caf\351') -- true`, status: 2, err: with(`--env: the variable "A" is not UTF-8`)},
		{typed: `starling run --data none.txt -- ls`, status: 2, err: with("there is no file none.txt here")},
		{typed: `starling run --memory 0.5 --for 90 -- ls`, status: 2, err: with(`"90" has no unit`)},
	})
}

func TestFilesOfTheUsersAreInAContainer(t *testing.T) {
	typedAt(t, []*site{docker}, []line{
		{typed: `starling run --image "$IMAGE" --workdir . -- cat a.txt`, files: map[string]string{"a.txt": "M31"}, out: with("M31")},
		{typed: `starling run --image "$IMAGE" -- cat a.txt`, files: map[string]string{"a.txt": "M31"}, status: 1, err: with("a.txt is here, and isn't sent to a container")},
	})
}
