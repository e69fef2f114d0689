// Package sbatch makes a Slurm job script do what it does under Slurm. It reads the #SBATCH
// directives as sbatch does, turns them into a request, and wraps the script in a launcher that
// sets the SLURM_ variables.
//
// The launcher is shell code in the request's command, not a feature of executors. So it works
// with every back end, with executors that others wrote, and on nodes of earlier releases, which
// would otherwise run the script with empty variables and report success.
package sbatch
