// Package slurmtest runs a real Slurm for tests: a controller and its machines, with all that
// they keep in a directory of the test's own. It needs Debian's slurmctld, slurmd,
// slurm-client and slurm-wlm-basic-plugins.
package slurmtest
