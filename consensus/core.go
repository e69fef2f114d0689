package consensus

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"starling/consensus/outbox"
	"starling/consensus/statedb"
)

// core is what all parts of a node's replicated log share.
type core struct {
	progress
	node      string
	id        string // of this server
	log       *slog.Logger
	timing    Timing
	version   func() int // of the newest commands that the log may hold
	now       func() time.Time
	forwarder Forwarder
	members   func() []Member

	namesSenders bool // see RaftOptions

	state     *statedb.File
	disk      *logFile
	guarded   *LogStore // the disk, as raft uses it
	transport *patientTransport
	raft      *raft.Raft
	metrics   *metrics
	epochs    atomic.Pointer[[]outbox.Epoch]
	changed   chan struct{} // holds one token when the leader changed
	entering  atomic.Int64  // entries whose answers are waited for here

	finalised atomic.Bool // the log is known to use this program's version of commands

	closing  context.Context // ends when Close begins
	quit     context.CancelFunc
	calls    sync.WaitGroup // whatever waits for raft, which must not end before
	halted   sync.Once
	troubles [sources]error // what is wrong now, by who found it
}
