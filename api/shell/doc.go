// Package shell is the protocol by which a user runs a command inside a running job.
//
// The client and the job's executor each open a WebSocket to the node that has the job, and the
// node copies bytes between them. Those bytes are frames, which only the two ends read: [Run] is
// the client's end and [Serve] the executor's. docs/executor.md describes the frames for executors
// in other languages.
package shell
