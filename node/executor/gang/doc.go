// Package gang runs one command on several machines.
//
// On each machine the executor starts an agent in place of the user's command, inside her sandbox or container and
// with no more than her rights. The agent of machine 0 leads: it waits until all others have joined, starts them,
// prints their output with their ranks, ends all when one fails, and receives their results. So an executor sees
// an ordinary program with one log, one directory of results and one exit status.
//
// Agents also start commands for each other, which is all that mpirun and srun need. They talk over TLS with a
// certificate that they derive from the session's key.
//
// MPI's own connections are neither authenticated nor encrypted. So on machines that other sessions use, too, the
// sandbox is put into a private network (network.go), whose packets travel over the same TLS.
package gang
