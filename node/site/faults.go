package site

import (
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/worker"
)

// Faults lets a test plant panics, and see what follows from them.
type Faults interface {
	// InWork is called before background work for a job, and InTransaction for each change of one. Either may panic.
	InWork(id identity.UUID)
	InTransaction(was, is *store.Session)
	// Recovered is told of each panic from which the node has recovered.
	Recovered(*worker.Panic)
	// Exit is called in the place of the end of the process. It must see to it that nothing more is written.
	Exit(reason any, stack []byte)
}
