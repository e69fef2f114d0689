package request

import (
	"os"
	"path/filepath"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// sendSoftware uploads the files and projects that the requirements name.
func (b *builder) sendSoftware(w Wish) {
	for _, u := range w.Software.Uploads {
		info, err := os.Stat(u.Local)
		if err == nil && !info.IsDir() {
			b.read(b.bring(upload.File(u.Local, u.Name, info.Size()), "").Name(), u.Dir)
			continue
		}
		tree, err := upload.Project(u.Local)
		if err != nil {
			b.wrong("--requirements", err)
			return
		}
		b.describe(tree, u.Local)
		for _, p := range tree.Parcels(u.Name+"/", u.Local) {
			b.read(b.bring(p, "").Name(), u.Dir)
		}
	}
}

// warnOfOwnEnvironment is for a working directory with a virtual environment, which is large, and works only here.
func (b *builder) warnOfOwnEnvironment(w Wish, workdir *upload.Tree) {
	for _, name := range []string{".venv", "venv"} {
		if _, _, isSent := workdir.Sent(name + "/pyvenv.cfg"); isSent && !w.Software.IsEmpty() {
			b.hint("--workdir uploads %s, which the job doesn't need: add it to %s", name, upload.IgnoreFile)
		}
	}
}

// adviseOnSoftware is for a job with requirements that lacks a module.
func (w Wish) adviseOnSoftware(module string) string {
	const only = "the job has only the packages of --requirements: "
	switch how := w.Software.Installation; {
	case exists(filepath.Join("src", module)):
		return module + " is your own, and wasn't installed: give pyproject.toml a [build-system], or add -e . to your requirements"
	case how != nil && how.Installer == ivoa.InstallerUV:
		return only + "add the one with " + module + " by `uv add`, or run `uv lock` if pyproject.toml has it"
	}
	return only + "add the one with " + module + " to that file"
}
