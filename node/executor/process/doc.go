// Package process is the backend that runs programs on the node's own machine:
// the executable kind urn:starling:executable:process-1.0, whose command is an
// array and whose environment is a map.
//
// Programs work in the directories of package work, where the shim adds
// exit.json, how the program ended. work/ is the program's current directory and
// its HOME, tmp/ its TMPDIR. A volume mounted at /input appears there, and as
// ./input. Where a session has no READWRITE volume, everything in the current
// directory is its output, but for staged data, READONLY volumes, and directories
// whose names begin with a dot.
//
// Where bubblewrap is installed, programs run in it: the system is
// read-only, /tmp is theirs alone, and of the node's data they see their own
// directory and no other. Without it, the program has the rights of the node's
// own user; that is for trusted users only. It has a view of the machine of its own
// then (view.View), with the volumes at their paths; where the machine allows no
// namespaces either, STARLING_INPUT and STARLING_OUTPUT lead to them.
//
// Limits: a session that uses more memory than is booked is killed by the shim, which
// counts what all its processes and its files in memory really use. One that takes more storage
// than it has booked is stopped, and a cgroup or CPU affinity holds it to its cores.
// No core dumps are written. The shim ends the whole tree of processes when the
// program ends, when the walltime is over, and on the node's order; then programs have
// Options.Grace to save what they have.
package process
