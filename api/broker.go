package api

import (
	"context"
	"io"
	"net"
	"os"
	"time"

	"starling/api/despatch"
	"starling/api/internal/proxy"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node"
	"starling/node/broker/explain"
	"starling/node/broker/sessions"
	"starling/node/cluster"
	"starling/node/controller/staging"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/record"
)

// Broker is all that this package asks of a node. Every call takes the caller
// and checks what is the caller's (promise 8). Errors that a client may see are
// *problem.Problem; every other error is an internal one. Values that it returns
// belong to this package, which fills in URLs where the broker has put paths.
type Broker interface {
	Discovery
	SessionControl
	Rerunner
	Explainer
	ProvenanceReader
	Outputs
	UserFiles
	proxy.Broker
	ShellOpener
	Dispatcher
	RecordReader
	Ledger
	Disputer
	Archiver
	Operation
}

// SessionControl reads and changes sessions.
type SessionControl interface {
	Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error)
	Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error)
	SendResults(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error)
	DeleteResults(context.Context, identity.Caller, identity.UUID, wire.DeleteResults) (wire.DeletedResults, error)
	Sessions(ctx context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error)
	Queue(ctx context.Context, caller identity.Caller, filter sessions.QueueFilter) (*ivoa.SiteList[ivoa.SiteQueue], error)
	Shares(ctx context.Context, caller identity.Caller, filter sessions.QueueFilter) (*ivoa.SiteList[ivoa.SiteShares], error)
	Usage(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.SessionUsage, error)
	// Events replays what happened after a sequence number, then follows.
	Events(ctx context.Context, caller identity.Caller, id identity.UUID, after uint64) (<-chan engine.Event, error)
}

// Explainer explains sessions.
type Explainer interface {
	// Explanation tells what became of a session, and why.
	Explanation(ctx context.Context, caller identity.Caller, id identity.UUID) (*explain.Explanation, error)
}

// Outputs reads what sessions have written: in their last attempt, or in the one that is named.
type Outputs interface {
	Results(ctx context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) (*sessions.Results, error)
	ListFiles(ctx context.Context, caller identity.Caller, id identity.UUID, after string, limit int, attempt ...identity.UUID) (sessions.Listing, error)
	OpenFile(ctx context.Context, caller identity.Caller, id identity.UUID, name string, attempt ...identity.UUID) (io.ReadSeekCloser, sessions.File, error)
	OpenOutput(ctx context.Context, caller identity.Caller, id identity.UUID, role string, attempt ...identity.UUID) (io.ReadSeekCloser, sessions.File, error)
}

// UserFiles has what users send for their sessions.
type UserFiles interface {
	RoomFor(caller identity.Caller) (staging.Room, error)
	// Send takes a piece of a file; an error of the body comes back as it is.
	Send(caller identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error)
	SendUnhashed(caller identity.Caller, piece despatch.Piece, sample string, body io.Reader) (wire.UploadReceived, error)
	NameUpload(caller identity.Caller, provisional string, piece despatch.Piece) (wire.UploadReceived, error)
	Sent(caller identity.Caller, sha256 string) (*os.File, error)
	// DeleteUploads deletes the caller's uploads that nothing needs, and DeleteUpload one of them.
	DeleteUploads(ctx context.Context, caller identity.Caller) (blob.Removal, error)
	DeleteUpload(ctx context.Context, caller identity.Caller, sha256 string) error
	// Inputs follows the files that come with one request.
	Inputs(caller identity.Caller) *staging.Inputs
	// SaveCheckpoint takes a piece of an attempt's checkpoint from its executor, like Send.
	SaveCheckpoint(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error)
	// Staged opens what an action of an attempt is to fetch, for its executor.
	Staged(ctx context.Context, caller identity.Caller, ref identity.UUID, action string) (*staging.File, error)
	// Listing returns a page of the files that an attempt is to fetch, for its executor.
	Listing(ctx context.Context, caller identity.Caller, ref identity.UUID, first string) (despatch.Listing, error)
}

// Dispatcher is the broker's side of the despatch protocol.
type Dispatcher interface {
	Register(ctx context.Context, caller identity.Caller, r despatch.Registration) (answer despatch.Registered, created bool, err error)
	Executors(ctx context.Context, caller identity.Caller) ([]wire.Executor, error)
	// SignOff says that an executor takes no more work.
	SignOff(ctx context.Context, caller identity.Caller, executor identity.UUID) error
	// Hold takes an executor's word on which attempts it has, and returns those of them
	// that it is to stop.
	Hold(ctx context.Context, caller identity.Caller, executor identity.UUID, holding []string) (unwanted []string, err error)
	// Despatch waits for work; nil with reasons means that there is none.
	Despatch(ctx context.Context, caller identity.Caller, executor identity.UUID, wait time.Duration) (*despatch.Despatch, despatch.Reasons, error)
	// Estimates takes an executor's estimates of starts, and waits for more shapes to estimate.
	Estimates(ctx context.Context, caller identity.Caller, executor identity.UUID, estimates []despatch.Estimate, wait time.Duration) ([]despatch.Shape, error)
	Report(ctx context.Context, caller identity.Caller, ref identity.UUID, updates despatch.Updates, wait time.Duration) (despatch.UpdatesAnswer, error)
	// JoinShell finds the user who waits for a shell; deliver takes over the executor's connection.
	JoinShell(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, id string) (deliver func(net.Conn), err error)
	// Receive takes a piece of a file; an error of the body comes back as it is.
	Receive(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error)
	Complete(ctx context.Context, caller identity.Caller, ref identity.UUID, done despatch.Completion) (record.CompletionAnswer, error)
}

var _ Federation = (*cluster.Cluster)(nil)

// BrokerOf returns the calls of a node's services that the API may make.
func BrokerOf(b *node.Broker) Broker {
	return services{
		Starter: b, Status: b, OfferSets: b, Rerunner: b, SessionControl: b.Sessions, Outputs: b.Sessions, connectors: b.Sessions,
		DataFinder: b.Offers, PolicyChecker: b.Explain, Explainer: b.Explain, UserFiles: b.Staging, Dispatcher: b.Dispatch,
		RecordReader: b.Record, Ledger: b.Record, Revoker: b.Record, Finaliser: b.Record, Permitter: b.Audit,
		Disputer: b.Record, Approver: b.Record, NameAssigner: b.Names,
		Archiver: b.Retention, ShellOpener: b.Sessions, ProvenanceReader: b.Provenance,
	}
}

// services is a Broker whose calls go straight to the service that implements them.
type services struct {
	Starter
	Rerunner
	OfferSets
	DataFinder
	PolicyChecker
	SessionControl
	Explainer
	ProvenanceReader
	Outputs
	connectors
	ShellOpener
	UserFiles
	Dispatcher
	RecordReader
	Ledger
	Disputer
	Archiver
	Status
	Revoker
	Finaliser
	NameAssigner
	Approver
	Permitter
}

type connectors = proxy.Broker
