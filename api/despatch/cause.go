package despatch

// Cause is why a program has ended. A node infers it where the executor states none, or one that the node doesn't know.
type Cause string

// The causes.
const (
	CauseExit   Cause = "exit"   // it ended by itself, before anybody stopped it
	CauseMemory Cause = "memory" // it was killed for using more memory than is booked
	CauseTime   Cause = "time"   // it was stopped at its time limit
	CauseStop   Cause = "stop"   // it was stopped on the node's order
)
