// Package program holds no code, only the outer ring of tests: the starling
// binary as its users run it, in processes of its own, asked over HTTP and from
// the command line, killed, starved of disk and fed with nonsense.
//
// The helpers come first. node_test.go builds the binary once and runs it;
// client_test.go asks it; work_test.go writes requests; gate_test.go holds the
// programs of a test at a place of the test's choosing; process_test.go finds
// out what really runs; settled_test.go checks what must hold whenever a
// session has ended. Every other file is one claim, or one kind of abuse.
//
// Of federations, federation_test.go starts the nodes and has them agree; earnest_test.go
// is one without --dev, made with `starling keygen`, and strangers_test.go those who try
// to get into it; recover_test.go spoils and loses what most of the nodes have.
//
// A process is dear: what doesn't need one is held by the packages themselves, and what
// needs whole nodes by deploy/test/simulation and deploy/test/flock. Here is what users, programs,
// signals and disks do to a real one. `make test-processes` runs it.
//
// The binary is the one that users get, without the race detector: the detector sees whole
// nodes in deploy/test/flock, and commands in cmd/starling. Nothing here waits for a time, but
// for a condition.
package program
