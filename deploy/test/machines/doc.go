// Package machines tests sessions on several machines with Debian's Open MPI and Dask: on a real Slurm, and on two
// executors in containers. The examples of docs/use/machines.md run as they stand.
package machines
