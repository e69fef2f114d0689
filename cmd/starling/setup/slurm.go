package setup

import (
	"os/exec"
	"os/user"

	"starling/cmd/starling/internal/cli"
)

// slurmSettings begin the file of an executor that sends jobs to Slurm.
const slurmSettings = `# starling-executor sends jobs to Slurm: see configure/slurm.md in the manual.
executor:
  process: {bubblewrap: always}   # on the cluster's machines
  slurm:
    partition: ""                 # empty: Slurm's defaults for the executor's user
    account: ""
`

// tellSlurm says what the cluster needs.
func tellSlurm(a *cli.App, s answers, at place) {
	if _, err := exec.LookPath("sbatch"); err != nil {
		cli.Say(a.Err, "! this machine has no sbatch, which the executor needs")
	}
	who := "the executor's user, with the same uid"
	if account, err := user.Lookup(executorUser); err == nil && at.forUnits() {
		who = "the user " + executorUser + " with uid " + account.Uid + " and gid " + account.Gid
	}
	cli.Say(a.Err, "jobs will run in Slurm. Its controller and machines need %s. The machines also need bubblewrap and %s. "+
		"Set a partition or an account in %s; see configure/slurm.md in the manual", who, s.shared, at.path("executor.yaml"))
}
