package setup

import (
	"context"
	"fmt"

	"starling/cmd/starling/internal/cli"
	"starling/node/executor/installer"
	"starling/node/executor/process"
)

// A feature is something in the users' manual that a new site lacks.
type feature struct {
	name string
	// remedy says how it is turned on, and page where the manual has the details.
	remedy, page string
}

// featuresOff lists what the configuration that `init` writes leaves off. hasPython says whether this machine can install
// users' packages.
func featuresOff(s answers, hasPython bool) []feature {
	return append(programFeaturesOff(s, hasPython),
		feature{"several machines (--machines)", "set executor.machines.networks", "machines"},
		feature{"datasets by name (--data SCOPE:NAME)", "set catalogues", "data"},
		feature{"mail (--notify)", "set mail", "mail"},
	)
}

// programFeaturesOff are those that depend on where programs run.
func programFeaturesOff(s answers, hasPython bool) (off []feature) {
	if s.shared == "" {
		off = append(off, feature{"jobs that work in a home (--workdir home:DIR)", "set shared.directory", "shared"})
	}
	if s.hasSlurm() {
		return append(off,
			feature{"Python packages (--requirements)", "set executor.slurm.python", "python"},
			feature{"containers (--image)", "set executor.slurm.containers", "slurm"},
			feature{"notebooks (--notebook)", "set executor.slurm.networks and jupyter, and connect.networks", "slurm"},
			feature{"workflows (-f FILE.cwl)", "install an engine, and set executor.slurm.workflows", "slurm"},
		)
	}
	if !hasPython {
		off = append(off, feature{"Python packages (--requirements)", "install python3-venv or uv", "python"})
	}
	return append(off,
		feature{"containers (--image)", "start an executor for Docker, Slurm or Kubernetes", "executors"},
		feature{"notebooks (--notebook)", "install Jupyter, and set executor.process.address and connect.networks", "notebooks"},
		feature{"workflows (-f FILE.cwl)", "install an engine, such as cwltool", "workflows"},
	)
}

// tellFeatures says what users can't do at the new site yet.
func tellFeatures(a *cli.App, off []feature) {
	cli.Say(a.Err, "users can't use the following until you turn it on; the pages are in the manual:")
	for _, f := range off {
		cli.Label(a.Err, a.ErrWidth, len("  - "), "  -", fmt.Sprintf("%s: %s (configure/%s.md)", f.name, f.remedy, f.page))
	}
}

// hasPython tries the check of executors, with the programs that jobs find.
func hasPython(ctx context.Context) bool {
	_, err := process.NewTrial(process.Options{Sandbox: process.SandboxOff}).Installers(ctx, installer.Order{})
	return err == nil
}
