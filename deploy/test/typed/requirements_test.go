package typed

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"starling/deploy/test/launch"
	"starling/deploy/test/upstream"
)

func wheels() string { return filepath.Join(home, "wheels") }

func writeWheels() error {
	// Today's pip takes setuptools from the index to build a setup.py.
	if said, err := exec.Command("sh", "-c", `mkdir "$1" && cp "$0"/setuptools-* "$1"`, upstream.ChosenPython().Wheels(), wheels()).CombinedOutput(); err != nil {
		return fmt.Errorf("copy the wheel of setuptools: %w: %s", err, said)
	}
	return errors.Join(launch.WriteWheel(wheels(), "fitter", "1.0", "wcs"), launch.WriteWheel(wheels(), "wcs", "2.5"))
}

// Each installation takes seconds, so these lines share few environments.
func TestInstallingGivesAJobItsPythonPackages(t *testing.T) {
	project := map[string]string{
		"requirements.txt": "# mine\r\n-r base.txt\r\n", "base.txt": "fitter  # any version\n", "same.txt": "\ufefffitter\n",
		// An environment's directory is made once, so its inode tells builds apart.
		"fit.py":   "import os, sys, fitter, wcs; print(fitter.version, wcs.version)",
		"which.py": "import os, sys; print(os.stat(sys.prefix).st_ino)",
	}
	const asBob = `STARLING_TOKEN=$(starling token --user bob --data $DATA) `
	typedAt(t, []*site{installing}, []line{
		{typed: thenAsAdvised(`starling run -- python3 fit.py`), files: project, out: exactly("1.0 2.5\n")},
		{typed: `starling run -q --name p$$ --array 1-4 --requirements same.txt -- python which.py
			{ starling logs p$$ | cut -d' ' -f2; starling exec --requirements requirements.txt -- python which.py </dev/null; } | tee mine | uniq -c | awk '{print $1}'
			bobs=$(` + asBob + `starling exec --requirements same.txt -- python which.py </dev/null) && ! grep -x $bobs mine`, files: project, out: exactly("5\n")},
		{typed: `starling run --requirements same.txt --workdir . -- bash -lc 'python3 fit.py'`, files: project, out: exactly("1.0 2.5\n")},
		{typed: `starling run --requirements same.txt --data base.txt:/.starling/python/env/x -- true`, files: project, status: 1, err: with("has its packages there")},
		{typed: `starling run --requirements same.txt -- sh -c 'touch $VIRTUAL_ENV/x'`, files: project, status: 1, err: with("Read-only file system")},
		{typed: `starling run --requirements same.txt -- python -c 'import casacore'`, files: project, status: 1, err: with("add the one with casacore")},
		{typed: `starling run --name p$$ --requirements same.txt -- python fit.py && starling provenance p$$ && starling rerun p$$`, files: project,
			out: with(`"name": "wcs"`, `"version": "2.5"`, `fitter\\nfitter==1.0\\nwcs==2.5`), err: with("keeps its requirements")},
		{typed: `printf '#!/usr/bin/env python3\n#STARLING --requirements same.txt\nimport wcs; print(wcs.version)' >job.py; starling run job.py`, files: project, out: exactly("2.5\n")},
	})
}

func TestInstallingShowsAFailureOnce(t *testing.T) {
	typedAt(t, []*site{installing}, []line{
		{typed: `starling run --requirements r.txt -- true`, files: map[string]string{"r.txt": "wcs\n./own\n", "own/setup.py": "import wcs"}, status: 1,
			err: all(with("own imports wcs while it is built"), without("add the one with"))},
		{typed: `starling run --name b$$ --array 1-6 --retries 2 --requirements r.txt -- true; starling logs --stderr b$$; starling explain -o json b$$; starling jobs b$$ -o csv | cut -d, -f17 | uniq`,
			files: map[string]string{"r.txt": "fitter==9\n"}, err: once("6 runs (1-6) have FAILED: the requirements can't be installed: No matching distribution"),
			out: all(once("ERROR: Could not find a version that satisfies the requirement fitter==9 (from versions: 1.0)"), with("Correct the file", "attempts\n1\n"))},
	})
}

func TestPromise11RequirementsThatNoSiteWouldInstallAreRefused(t *testing.T) {
	files := map[string]string{"r.txt": "wcs\n", "own.txt": "wcs\n\n-e .\n", "none.txt": "# later\n"}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run --requirements r.txt -- true`, files: files, status: 1, err: with("can't install Python packages: its executor doesn't use bubblewrap")},
		{typed: `starling run --requirements own.txt -- true`, files: files, status: 2, err: with("own.txt:3", "neither pyproject.toml nor setup.py", "--workdir")},
		{typed: `starling run --requirements astropy -- true`, status: 2, err: with("no file astropy")},
		{typed: `starling run --requirements r.txt --image python -- true`, files: files, status: 2, err: with("leave out --image")},
		{typed: `starling run --requirements r.txt --machines 2 -- true`, files: files, status: 1, err: with("can't have requirements")},
		{typed: `starling run --requirements none.txt -- true`, files: files, err: with("names no package")},
		{typed: `starling run -q --name m$$ -- python3 -c 'import nowhere'; starling explain -o json m$$`, out: all(with("--requirements FILE"), without("starling rerun"))},
	})
}
