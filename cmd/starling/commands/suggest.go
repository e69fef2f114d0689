package commands

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"starling/federation/text"
)

// foreignCommands maps what users know from Slurm, PBS, SkyPilot and Docker, or guess, to Starling's commands.
var foreignCommands = map[string]string{
	"submit": "run", "launch": "run", "start": "run", "qsub": "run",
	"srun": "exec", "salloc": "exec",
	"ps": "jobs", "status": "jobs", "list": "jobs", "show": "jobs", "squeue": "jobs", "qstat": "jobs", "sstat": "jobs",
	"sites": "nodes", "clusters": "nodes", "sinfo": "nodes", "show-gpus": "nodes",
	"scancel": "cancel", "qdel": "cancel", "kill": "cancel", "stop": "cancel", "down": "cancel",
	"cost": "statement", "costs": "statement", "cost-report": "statement",
	"sacct": "history", "sprio": "queue", "sshare": "shares", "sreport": "report", "scontrol": "change",
	"sattach": "watch", "attach": "watch", "tail": "logs", "ssh": "shell", "why": "explain", "retry": "rerun",
	"download": "files", "results": "files",
}

// suggestCommand replaces Cobra's list of similar commands if one command is clearly meant. Cobra goes
// by spelling alone, and allows two wrong letters, so that it offers rm for ps.
func suggestCommand(cmd *cobra.Command, err error) error {
	var typed string
	if _, other := fmt.Sscanf(err.Error(), "unknown command %q", &typed); other != nil || cmd.HasParent() {
		return err
	}
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	meant := cmp.Or(foreignCommands[typed], text.NearestWithin(1, typed, names))
	if meant == "" {
		return err
	}
	return fmt.Errorf("unknown command %q for %q\nDid you mean this?\n\t%s", typed, cmd.Name(), meant)
}
