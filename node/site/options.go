package site

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus"
	"starling/consensus/outbox"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/mail"
	"starling/federation/outbound"
	"starling/federation/tracing"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/data/blob"
	"starling/node/data/cache"
	"starling/node/data/catalogue"
	"starling/node/data/shared"
	"starling/node/data/software"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/localusers"
	"starling/node/notebook"
	"starling/node/owner"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/strikes"
	"starling/node/workflow"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Record is where commands end up in order: the log with the history and the
// ledger. What is read there may be behind the outbox until a Barrier.
type Record interface {
	// View reads the history and the ledger.
	View(ctx context.Context, read func(accounting.View) error) error
	// Overlaid reads the same with all on top that was committed to the outbox
	// before the call. What it reads may yet be refused.
	Overlaid(ctx context.Context, read func(accounting.View, outbox.Overlay) error) error
	// Strong waits until all that was committed anywhere before the call can be
	// read.
	Strong(ctx context.Context) error
	// Barrier waits until all that was committed before the call can be read.
	Barrier(ctx context.Context) error
	// Spread waits until the other sites can read all that this node can, and returns those that haven't confirmed it.
	Spread(ctx context.Context) (unconfirmed []accounting.NodeName)
	// Subscribe has notify called when there is more to read, or another leader. notify must not wait.
	Subscribe(notify func()) (cancel func())
	// Status is where the record stands.
	Status() consensus.Status
	// SharedVersion is the newest version of commands that a shared log takes; 0: it isn't shared. See Node.Enabled.
	SharedVersion() int
	// Members are the nodes of the log, sorted.
	Members() []accounting.NodeName
	// Sites are the members, and the sites that are absent since a recovery, sorted.
	Sites() []accounting.NodeName
	// Tidy compresses this node's copy, and gives its free space back, as far as either is due.
	Tidy(ctx context.Context) error
	// Err is why nothing more is recorded, nil while all is well.
	Err() error
}

// Options is what a broker is made of.
type Options struct {
	Name     identity.NodeName
	URL      string               // by which clients reach the node
	Capacity scheduling.Resources // of the pool that the built-in executors share
	// BuiltIn names the built-in executors that this node starts; nil: those that
	// it had before.
	BuiltIn    []string
	Offers     config.Offers
	Sessions   config.Sessions
	Scheduling config.Scheduling
	Site       config.Site
	OwnKey     OwnKey
	// StorageElements are the site's own; Transfers says of them, and of all else,
	// how data come here.
	StorageElements []config.StorageElement
	Transfers       bandwidth.Site
	Costs           accounting.CostModel
	Policy          *policy.Policy // nil: everything is allowed
	// LocalUsers is nil unless jobs run under their users' logins.
	LocalUsers *localusers.Map
	// Network is the other nodes; nil: there are none. Placement says how they are
	// asked, and how offers are ranked.
	Network   Network
	Placement config.Placement
	// Brokers are those of other makes that this node asks.
	Brokers []*foreign.Broker
	// Delegated judges by this site's configuration a user for whom another node vouches; nil: no node's word is taken.
	Delegated func(identity.Subject) (identity.Caller, error)
	// Areas are the directories from which files at file:// locations are
	// served. What an executor reports elsewhere is not.
	Areas []string
	// Shared is the directory that the site's machines share; zero: it has none.
	Shared despatch.Shared
	// Owner reaches it if it belongs to another account; nil: the node does so itself. Shared has no marker then, and Areas nothing of it.
	Owner *owner.Client
	// Monitor watches the shared directory; nil if there is none, or it is behind the socket.
	Monitor *shared.Monitor
	// Data is the node's directory, and BatchAreas are the areas of built-in executors that may lie elsewhere, by their names.
	Data       string
	BatchAreas map[string]string
	// BatchMonitors watch those of the BatchAreas that other machines share, by their paths.
	BatchMonitors map[string]*shared.Monitor
	// FreeSpace says how many bytes jobs may still write below a directory; nil: any number.
	FreeSpace func(dir string) (uint64, error)
	// Credentials gets the tokens that sessions need for their data; nil: no data
	// want any.
	Credentials *credentials.Keeper
	// PeerKeeper gets the tokens with which peers are asked in a user's absence; nil: this node signs assertions, or is alone.
	PeerKeeper *credentials.PeerKeeper
	// Catalogues finds out where the data of requests are; nil: there are none to ask.
	Catalogues *catalogue.Finder
	// Cache keeps data that sessions here have read; nil: there is none.
	Cache *cache.Cache
	// Workflows is what the engines of workflows need of the node.
	Workflows workflow.Site
	// Software finds the images of programs that requests name; nil: there are no such names.
	Software *software.Finder
	// Notebooks says how notebooks are started here.
	Notebooks notebook.Site
	// Results bounds how results are sent, and Outbound where the node may connect for that.
	Results  config.Results
	Rucio    []RucioTarget
	Outbound outbound.Options
	// Relay takes the site's mail; nil: it sends none. Mail has the rules for it.
	Relay *mail.Relay
	Mail  config.Mail
	// Connect says where executors that aren't built in may have connectors.
	Connect config.Connect

	// Uploads keeps the files that executors of other machines send; nil: none
	// are taken. They are kept for UploadRetention after the last has come.
	Uploads         *blob.Store
	UploadRetention time.Duration

	// UserFiles keeps the files that users send for their sessions; nil: none are taken.
	UserFiles      *blob.Store
	UserFileLimits config.UserFiles
	// Home is the directory with the homes of users; "": they have none. Stores are those that
	// the site has beside.
	Home   string
	Stores []config.Store
	// FormerHome is where they were before the site had a shared directory, and HomeQuotas has their quotas in that.
	FormerHome string
	HomeQuotas config.Shared
	// GrantKey signs the grants with which other nodes reach them.
	GrantKey [32]byte
	// RunRetention is how long the files of a workflow's run are kept there that nobody uses.
	RunRetention time.Duration

	Archive Archive

	// Strikes counts panics against jobs; nil: only in memory.
	Strikes *strikes.Book
	// Faults is nil but in tests.
	Faults Faults

	Store  *store.Store
	Outbox engine.Outbox
	Record Record
	Logger *slog.Logger
	Tracer *tracing.Tracer // nil: what is done later than its request leaves no spans
	// Metrics registers the broker's metrics; nil: none are kept.
	Metrics prometheus.Registerer
	// Now is the time, which must not run backwards; nil: a SteadyClock.
	Now func() time.Time
}

// Now is the time of the node.
func (n *Node) Now() scheduling.Instant { return n.Engine.Now() }

// Network is the other nodes of the federation, as a broker deals with them. What it
// does on behalf of a caller the other node judges by its own rules.
type Network interface {
	// Known is every node, this one included, as far as it is known here.
	Known() []digest.Known
	// Owner is the node that bears a tag, if there is one.
	Owner(tag identity.Tag) (node identity.NodeName, known bool)
	Ask(ctx context.Context, caller identity.Caller, q fanout.Question, nodes []identity.NodeName) []fanout.Answer
	Sessions(ctx context.Context, caller identity.Caller, list fanout.List, nodes []identity.NodeName) []fanout.Listing
	Offers(ctx context.Context, caller identity.Caller, node identity.NodeName, set identity.UUID) (map[identity.UUID]*ivoa.Session, error)
	Accept(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, key string) (s *ivoa.Session, refused bool, err error)
	Cancel(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID) (s *ivoa.Session, refused bool, err error)
	Update(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, update ivoa.Update) (s *ivoa.Session, refused bool, err error)
	Queue(ctx context.Context, caller identity.Caller, node identity.NodeName, q fanout.QueueQuery) (ivoa.SiteQueue, error)
	Shares(ctx context.Context, caller identity.Caller, node identity.NodeName, q fanout.QueueQuery) (ivoa.SiteShares, error)
	Session(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID) (*ivoa.Session, error)
	CheckStores(ctx context.Context, caller identity.Caller, node identity.NodeName, r fanout.GrantRequest) (fanout.GrantAnswer, error)
	StoredMatches(ctx context.Context, caller identity.Caller, dir ivoa.Stored, pattern string) ([]string, error)
	// Submission returns how a session of another node was submitted, in JSON.
	Submission(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, copied bool) ([]byte, error)
	Provenance(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, limit int) ([]byte, error)
	Tell(ctx context.Context, node identity.NodeName, notices []fanout.OfferNotice) error
	// StoredVersion and StoredFile get what a session reads from a store of another node.
	StoredVersion(ctx context.Context, f fanout.StoredFile) (version string, bytes int64, err error)
	StoredFile(ctx context.Context, f fanout.StoredFile) (io.ReadCloser, error)
	// SentFile gets a file that a user has sent to another node, and its whole size.
	SentFile(ctx context.Context, node identity.NodeName, f fanout.SentFile) (io.ReadCloser, int64, error)
	// HandOver tells a node that this one is leaving, and returns those of the sessions whose uploads it still lacks.
	HandOver(ctx context.Context, node identity.NodeName, sessions []identity.UUID) (lacking []identity.UUID, err error)
	// SendResult sends a session's result to a store of another node.
	SendResult(ctx context.Context, node identity.NodeName, f fanout.Result, body io.Reader) error
	// StoreAbility and SendBatch do so for many results at a time, with their modes and links.
	StoreAbility(ctx context.Context, node identity.NodeName, b fanout.Batch) (fanout.Ability, error)
	SendBatch(ctx context.Context, node identity.NodeName, b fanout.Batch, archive io.Reader, bytes int64) error
}
