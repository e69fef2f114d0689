package typed

import "testing"

func TestPromise14ResultsKeepLinksDirectoriesAndModes(t *testing.T) {
	typedAt(t, processes, []line{
		{
			typed: `starling run -v --download got -- sh -c 'echo 3 > round; ln -s round final; ln -s "$PWD/round" whole; mkdir -p ms/EMPTY; : > redo; chmod 750 redo' &&
				cd got && cat final whole && ls -d ms/EMPTY && stat -c %a redo`,
			out: exactly("3\n3\nms/EMPTY\n750\n"), err: with("final -> round", "ms/EMPTY/"),
		},
		{typed: `echo k > key; chmod 400 key; mkdir -m 700 private; starling run --workdir . -- stat -c %a key private`, out: exactly("400\n700\n")},
		{typed: `ln -s ./nowhere/ a; ln -s /usr/share b; starling run --workdir . -- readlink a b`, out: exactly("./nowhere/\n/usr/share\n"), err: with("not sent: /usr/share, to which the link b leads")},
		{typed: `mkdir ms ms/sub; truncate -s 9M ms/sub/large; touch ms/small; touch -d @5 ms/sub; starling run --data ms -- sh -c 'cd input/ms; ls . sub; stat -c "%Y" sub'`,
			out: exactly(".:\nsmall\nsub\n\nsub:\nlarge\n5\n")},
		{typed: `mkdir -p a/ms b/ms; starling run --data a/ms --data b/ms -- true`, status: 2, err: with("a/ms and b/ms would both be /input/ms")},
		{typed: `starling run --download got -- ln -s /etc/hosts hosts && readlink got/hosts`, out: exactly("/etc/hosts\n"), err: with("lead out of the results")},
		{typed: `starling run --download got -- sh -c 'mkfifo pipe; echo x > rest'; s=$?; cat got/rest; exit $s`, status: 1, out: exactly("x\n"), err: with("pipe is not saved: it is a named pipe")},
		{
			typed: `starling run -- python3 -c 'import os
for _ in range(30): os.mkdir("d"*200); os.chdir("d"*200)'`,
			status: 1, err: with("FAILED", "paths of more than 4096 bytes"),
		},
	})
}

func TestPromise14AContainersResultsKeepTheirModes(t *testing.T) {
	typedAt(t, []*site{docker}, []line{
		{typed: `echo a > key; chmod 600 key; starling run --image "$IMAGE" --workdir . --sync -- sh -c 'echo b >> key' >&2 && cat key && stat -c %a key`, out: exactly("a\nb\n600\n")},
	})
}

func TestPromise14SyncWritesChangesBack(t *testing.T) {
	table := map[string]string{"obs.ms/table.dat": "old\n", "obs.ms/table.f0": "raw\n", "obs.ms/ANTENNA/table.f0": "dishes\n", "notes": "mine\n"}
	const calibrate = `sh -c 'echo new > obs.ms/table.dat; echo calibrated > obs.ms/table.f1; rm notes'`
	// meanwhile does something here once the program has begun.
	const meanwhile = `starling run --workdir . --sync -- sh -c 'echo theirs | tee notes obs.ms/table.dat other > fresh; echo begun; sleep 3' 2>../err |
		{ read begun; echo edited | tee notes > other; cat; }; cat ../err >&2; cat notes other fresh obs.ms/table.dat`
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --workdir . --sync -- ` + calibrate + ` && cat obs.ms/table.* obs.ms/ANTENNA/* notes && ls`, files: table,
			out: exactly("new\nraw\ncalibrated\ndishes\nmine\nnotes\nobs.ms\n"), err: without("partial")},
		{typed: `starling run --workdir . --download got -- ` + calibrate + ` && ls got/work/obs.ms`, files: table,
			out: exactly("table.dat\ntable.f1\n"), err: with("partial: got/work/obs.ms.", "--sync")},
		{typed: meanwhile, files: table, out: exactly("edited\nedited\ntheirs\ntheirs\n"),
			err: with("work/notes is not saved: it was changed here meanwhile", "work/other is not saved: a local file of that name exists, and was not uploaded", "is not up to date")},
		{typed: `starling run --workdir . --sync -- sh -c 'echo half > notes; exit 3'; cat notes`, files: table, out: exactly("mine\n"), err: with("stays as it is, since the job is FAILED")},
		{typed: `starling run --sync -- true`, status: 2, err: with("--workdir")},
		{typed: `starling run --workdir . --sync --array 1-2 -- true`, status: 2, err: with("--download")},
	})
}

func TestWhatAnIgnoreFileNamesIsNotSent(t *testing.T) {
	project := map[string]string{".starlingignore": "venv/\r\n*.secret\r\n", "venv/bin/python": "", "src/a.py": "", "src/key.secret": ""}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --workdir . -- find venv src -type f`, files: project, status: 1, out: exactly("src/a.py\n"), err: with("not sent: src/key.secret, venv, as .starlingignore says")},
		{typed: `mkdir cache; truncate -s 110M cache/blob; starling run --workdir . -- true`, files: project, err: with("the largest parts are cache (110")},
	})
}

func TestPromise14ADownloadAfterACancelHasWhatWasSaved(t *testing.T) {
	typedAt(t, []*site{sandboxed}, []line{{
		typed: `starling run --name saving --download got -- sh -c 'trap "sleep 2; echo saved > notes; exit" TERM; echo begun; while :; do sleep 1; done' |
			{ read begun; starling cancel saving > /dev/null; starling files saving --download too; cat > /dev/null; }; cat got/notes too/notes`,
		out: exactly("saved\nsaved\n"),
	}})
}

func TestPromise14AnAttemptHasItsOwnLogsAndFiles(t *testing.T) {
	const series = `executable: {kind: process, command: [sh, -c, "echo $STARLING_ATTEMPT | tee made-$STARLING_ATTEMPT"]}
schedule:
  requested: {duration: PT1M}
  timing: {kind: "urn:starling:timing:minimum-interval-1.0", interval: PT1S, maximum: 2}
`
	typedAt(t, []*site{sandboxed}, []line{{
		typed: `id=$(starling run --detach -f series.yaml) && starling wait $id > /dev/null &&
			ref=$(starling history --session $id -o json | python3 -c 'import json, sys; print(min(h["historyRef"] for h in json.load(sys.stdin)["history"]))') &&
			starling logs $ref && starling files $ref --download got && ls got`,
		files: map[string]string{"series.yaml": series}, out: exactly("1\nmade-1\n"),
	}})
}

func TestTheParentOfALinkedDirectoryIsItsRealParent(t *testing.T) {
	const tool = "cwlVersion: v1.2\nclass: CommandLineTool\nbaseCommand: ls\ninputs: []\noutputs: []\n"
	files := map[string]string{"real/sub/a": "", "real/d/x": "right\n", "d/x": "wrong\n", "real/w.cwl": tool, "w.cwl": tool}
	const enter = `ln -s real/sub link; cd link; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: enter + `starling run --name l$$ --workdir ../d --data ../d/x -- cat x /input/x && starling rerun l$$`, files: files, out: exactly("right\nright\nright\nright\n")},
		{typed: enter + `starling run --print-request -f ../w.cwl`, files: files, out: with("/real/w.cwl")},
	})
}
