package typed

import "testing"

func TestARerunSaysWhatItKeepsOfTheOldJob(t *testing.T) {
	const older, edited = "the older run of", "lines of job.sh have changed"
	model := map[string]string{"model.sh": "echo point > model\n"}
	const chain = `starling run --name m$$ --workdir . -- sh model.sh; starling run --name p$$ --workdir . --after m$$ -- cat model; echo 'echo disk > model' > model.sh; `
	script := map[string]string{"job.sh": "#!/bin/sh\n#SBATCH --mem=1G\n#STARLING --cores 1\necho one\n"}
	const job = `starling run --name j$$ job.sh; `
	typedAt(t, []*site{bare}, []line{
		{typed: chain + `starling rerun m$$; starling rerun p$$`, files: model, out: exactly("point\npoint\n"), err: all(once(older), with("`starling run`"))},
		{typed: chain + `starling run --name m$$ --workdir . -- sh model.sh; starling rerun p$$`, files: model, err: once(older)},
		{typed: chain + `starling rerun p$$; starling rerun p$$`, files: model, err: without(older)},
		{typed: chain + `echo false > model.sh; starling rerun m$$; starling rerun p$$`, files: model, err: without(older)},
		{typed: `starling run --name a$$ --array 1-2 -- touch f; starling run --name b$$ --data session:a$$ -- true; starling rerun a$$_2; starling rerun b$$`, err: once(older)},

		{typed: job + `sed -i s/1G/2G/ job.sh; starling rerun j$$`, files: script, err: once(edited)},
		{typed: job + `sed -i /cores/d job.sh; starling rerun j$$ 2>/dev/null; starling rerun j$$`, files: script, err: once(edited)},
		{typed: job + `sed -i s/one/two/ job.sh; starling rerun j$$`, files: script, out: exactly("one\ntwo\n"), err: without(edited)},
	})
}

func TestTheRerunOfOneRunGetsTheMendedFiles(t *testing.T) {
	files := map[string]string{"show.sh": "false\n", "1.txt": "one\n", "2.txt": "two\n"}
	typedAt(t, []*site{sandboxed}, []line{
		{typed: `starling run --name s$$ --each '*.txt' -- sh show.sh {file} >/dev/null 2>&1; echo 'cat $1' > show.sh; echo new | tee 1.txt > 2.txt
			starling rerun s$$_2 && echo newer > 2.txt && starling rerun s$$_2`, files: files, out: exactly("new\nnewer\n"), err: without("not uploaded", "1.txt")},
		{typed: `starling run --name a$$ --workdir . -- cp 1.txt 2.txt; starling run --name b$$ --array 1-2 --workdir . --after a$$ -- cat 2.txt >&2
			starling sync a$$ && echo mine > 2.txt && starling rerun b$$_1`, files: files, out: exactly("mine\n")},
	})
}

func TestTheCrateOfAnArrayNeedsOnlyTheJobsThatItReads(t *testing.T) {
	const first = `starling run --name a$$ --array 1-2 -- sh -c 'echo $STARLING_ARRAY_INDEX > f'; starling run --name b$$ `
	const save = `; starling files b$$ --all --crate -d c; `
	// As for a colleague, who has no such job.
	const forget = `sed -i -E 's/(after(Any|Each)[\\n": []*)[0-9a-f]{8}/\101000000/' c/*.json && `
	const rerun = `starling rerun c/ 2>&1`
	identical := with("identical: 2 of 2")
	typedAt(t, []*site{sandboxed}, []line{
		{typed: first + `--array 1-2 --after-any a$$ -- echo x` + save + forget + rerun, out: identical},
		{typed: first + `--after-each a$$ -- echo x` + save + forget + rerun, out: identical},
		{typed: first + `--after-each a$$ --data session:a$$ -- find /input` + save + rerun, out: identical},
	})
}

func TestARerunNeverConfusesEqualInputs(t *testing.T) {
	files := map[string]string{"a/x": "1\n", "b/x": "1\n"}
	const job = `starling run -q --name e$$ --data a/x:/a --data b/x:/b -- cat /a/x /b/x; echo 2 > b/x; `
	typedAt(t, []*site{sandboxed}, []line{
		{typed: job + `starling rerun e$$`, files: files, status: 1, out: exactly(""), err: with("a/x", "`starling run`")},
		{typed: job + `echo 3 > a/x; starling rerun e$$`, files: files, out: exactly("3\n2\n")},
	})
}

func TestARerunNamesTheMissingFileOfAnUpload(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --name g$$ -- cat a b; rm b; starling rerun g$$`, files: map[string]string{"a": "", "b": ""}, err: with("/b is missing")},
	})
}
