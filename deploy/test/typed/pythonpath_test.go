package typed

import (
	"maps"
	"testing"
)

func TestAScriptThatExpectsNoPythonPathIsToldWhatToDo(t *testing.T) {
	project := func(more map[string]string) map[string]string {
		files := map[string]string{"lib/mine.py": "print('found')", "fit.py": "import mine"}
		maps.Copy(files, more)
		return files
	}
	script := project(map[string]string{"job.sh": "export PYTHONPATH=${PYTHONPATH:-lib}\npython3 fit.py"})
	makefile := project(map[string]string{"Makefile": "export PYTHONPATH ?= lib\nall:\n\t@python3 fit.py\n"})
	typedAt(t, []*site{granting}, []line{
		{typed: thenAsAdvised(`starling run --workdir . -- sh job.sh`), files: script, out: exactly("found\n"), err: with("--env PYTHONPATH=")},
		{typed: thenAsAdvised(`starling run --workdir . -- sh -c 'PYTHONPATH=${PYTHONPATH:-lib} python3 fit.py'`), files: script, out: exactly("found\n")},
		{typed: `starling run --workdir . -- make`, files: makefile, status: 1, err: with("env -u PYTHONPATH")},
		{typed: `starling run --workdir . -- env -u PYTHONPATH make`, files: makefile, out: exactly("found\n")},
		{typed: `starling run --workdir . -- sh -c 'PYTHONPATH=${PYTHONPATH:-}:src python3 fit.py'`, files: script, status: 1, err: with("the site's Python has no mine")},
		{typed: `starling run --workdir . --env PYTHONPATH=src -- sh job.sh`, files: script, status: 1, err: with("the site's Python has no mine")},
	})
}
