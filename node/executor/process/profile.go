//go:build linux

package process

import (
	"os"
	"slices"

	"starling/api/ivoa"
	"starling/node/executor/srun"
	"starling/node/executor/work"
)

// systemProfile is what login shells read, and many job scripts.
const systemProfile = "/etc/profile"

// amendProfile returns the options that give a job a profile which keeps its srun, scontrol and starling-rsh in PATH.
// Otherwise it would find those of the machine's Slurm. The same holds for the python of its requirements. Other jobs need none.
func amendProfile(a *work.Attempt, argv []string) ([]string, error) {
	amendment := ""
	if programs := a.PackagePrograms(); programs != "" {
		amendment = "PATH=" + programs + "$PATH\n"
	}
	if a.Despatch.Gang != nil || slices.Contains(argv, ivoa.ScriptLauncher) {
		amendment += srun.RestorePath
	}
	if amendment == "" {
		return nil, nil
	}
	if info, err := os.Lstat(systemProfile); err != nil || !info.Mode().IsRegular() { // a link may lead out of the sandbox
		return nil, nil
	}
	profile, err := os.ReadFile(systemProfile)
	if err != nil {
		return nil, nil // nor can the job read it
	}
	file := a.Dir.Join("profile")
	if err := os.WriteFile(file, append(profile, "\n"+amendment...), 0o644); err != nil {
		return nil, err
	}
	return []string{"--ro-bind", file, systemProfile}, nil
}
