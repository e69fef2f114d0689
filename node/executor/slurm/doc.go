// Package slurm runs sessions as jobs of a Slurm cluster, by Slurm's own commands.
//
// A job runs what package process runs on a node's own machine, by the same code: it is one
// line that starts `starling shim run DIR` on the machine that Slurm chooses, where DIR is the
// attempt's directory. That must lie on a file system that all of them share, as must the
// program itself. The shim leaves exit.json there, the lasting record of how the program
// ended. What Slurm says of the job matters where there is none, or where the program was
// stopped from outside.
//
// With Options.AsUser a job runs under its user's login instead, in a copy of that directory. The interface account is
// the one way to a job's files, in place or through package asuser.
//
// A run of an array is a job of its own, too, with a name by which it is found again. Measured with 200
// calls of sbatch and with one that has --array=1-200, one of Slurm's job arrays would spare the
// executor's machine 14 ms of processor time for each run, and the controller 0.1 s of 1 s for all.
package slurm
