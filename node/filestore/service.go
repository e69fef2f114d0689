package filestore

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/audit"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
	"starling/node/workflow"
)

// Service has the stores of a node.
type Service struct {
	// Results opens what a session has written, for a reader of the store ivoa.StoreSessions.
	Results func(reader identity.Caller, id identity.UUID) (Results, error)
	// Runs lists the completed runs of an array at this node, with their indices.
	Runs func(reader identity.Caller, array identity.UUID) (map[identity.UUID]string, error)
	// ResultsOf says how many bytes a user's results take at this node, and how many they may.
	ResultsOf func(user string) (kept, share int64)
	// Notify sends a notification with a transaction.
	Notify func(*engine.Tx, *store.Notification)
	// UsersOfStore returns those active jobs at all sites that need something in a store of this node, and are wanted.
	UsersOfStore func(ctx context.Context, name string, wanted func(store.Dependent) bool) ([]store.Dependent, error)
	// RunsNeed reports whether an array among those jobs may still need what is at a location.
	RunsNeed func(ctx context.Context, caller identity.Caller, array identity.UUID, location string) bool

	node  *site.Node
	audit *audit.Service
	homes *homes  // nil: there are none
	named []named // in the order of the configuration
}

// named is a store that the site's configuration names.
type named struct {
	config.Store
	serves policy.Serves
	Place  Store  // nil with AsUser
	prefix string // of its URLs, as clients know them; with a slash at its end
	// exposesNode says that it contains the node's data directory.
	exposesNode bool
}

// New opens the stores of a node. The error is for its operator.
func New(node *site.Node, trail *audit.Service) (*Service, error) {
	svc := &Service{node: node, audit: trail}
	svc.UsersOfStore = func(context.Context, string, func(store.Dependent) bool) ([]store.Dependent, error) {
		return nil, nil // without a broker there are no jobs
	}
	if node.Home != "" {
		svc.homes = newHomes(node.Home, node.Shared.Directory != "")
		svc.homes.limits, svc.homes.quotas, svc.homes.owner = node.UserFileLimits, node.HomeQuotas, node.Owner
		svc.homes.monitor = node.Monitor
		svc.homes.counter = site.NewWorker(node, svc.homes.recount, worker.Options[string]{MaxCalls: maxCounts})
		svc.homes.metrics, svc.homes.ruleOf = newExpiryMetrics(node.Metrics), svc.ruleOf
		if err := svc.beginMove(); err != nil {
			return nil, err
		}
	}
	for i, c := range node.Stores {
		place, err := storeOf(c, node.Outbound.Proxy)
		if err != nil {
			return nil, fmt.Errorf("stores[%d]: %w", i, err)
		}
		svc.named = append(svc.named, named{
			Store: c, serves: policy.Serves(c.Serves), Place: place, prefix: c.Prefix(), exposesNode: c.Contains(node.Data),
		})
	}
	return svc, nil
}

// storeOf makes a store of its configuration.
func storeOf(c config.Store, proxy outbound.Proxy) (Store, error) {
	if c.AsUser {
		return nil, nil
	}
	if c.S3.Bucket != "" {
		return openBucket(c, proxy) // the node starts also while the service is away
	}
	t := &Tree{Dir: c.Directory, ReadOnly: c.ReadOnly, mountable: c.Mount}
	if _, err := t.List(context.Background(), "", "", 1); err != nil {
		return nil, fmt.Errorf("the directory %s can't be read: %w", c.Directory, err)
	}
	return t, nil
}

func (svc *Service) noStore(name string) error {
	return problem.New(problem.CodeNotFound, "node %s has no store %s, or you have no access to it", svc.node.Name, name)
}

// home is a caller's own store.
func (svc *Service) home(caller identity.Caller) (Store, error) {
	if svc.homes == nil {
		return nil, svc.noHomes()
	}
	if caller.User == "" {
		return nil, problem.New(problem.CodeForbidden, "only users have a home, and you don't have the role user")
	}
	svc.noteContact(caller, accounting.User(accounting.OwnerID(caller.User)))
	return svc.homes.open(svc.homes.ofUser(caller.User))
}

func (svc *Service) noHomes() error {
	return problem.New(problem.CodeNotFound, "node %s stores no user files (userFiles.space is 0)", svc.node.Name)
}

// Find translates a URL that a client knows into the location of what is there: of a file in
// one of this node's stores. Any other URL stays as it is, but for those of files, which could
// only be this machine's: the error then says which there are.
func (svc *Service) Find(caller identity.Caller, location ivoa.Location) (ivoa.Location, error) {
	plain := location.Address().Unredacted()
	literal := strings.HasPrefix(plain, "/") // a plain path, in which # and % mean themselves
	if literal {
		plain = "file://" + location.Unredacted()
	}
	scheme, _, _ := strings.Cut(plain, ":")
	for prefix, at := range svc.prefixes(caller) {
		path, found := cutPrefix(plain, prefix)
		if !found {
			continue
		}
		unescaped, err := url.PathUnescape(path)
		if err != nil || literal {
			unescaped = path // a file's name as people type it: 50%.csv
		}
		if err := ivoa.CheckStoredPath(unescaped); err != nil {
			return ivoa.Location{}, &problem.Problem{Code: problem.CodeInvalid, Detail: err.Error()}
		}
		at.Path += unescaped
		if literal {
			return at.Location(), nil
		}
		return at.Location().WithOptionsOf(location), nil
	}
	if strings.EqualFold(scheme, "file") {
		return ivoa.Location{}, problem.New(problem.CodeInvalid, "%.200q is in no store of this node; yours are %s", location.Unredacted(), strings.Join(svc.Prefixes(caller), ", "))
	}
	return location, nil
}

// cutPrefix cuts the prefix of a store off a URL. The store itself may be written without the
// slash at its end.
func cutPrefix(location, prefix string) (path string, found bool) {
	if location == strings.TrimSuffix(prefix, "/") {
		return "", true
	}
	return strings.CutPrefix(location, prefix)
}

// Prefixes are the beginnings of the URLs by which a caller knows what is in the stores of
// this node.
func (svc *Service) Prefixes(caller identity.Caller) []string {
	list := []string{}
	for prefix := range svc.prefixes(caller) {
		list = append(list, prefix)
	}
	return list
}

// prefixes are the prefixes of a caller's stores, with where each leads.
func (svc *Service) prefixes(caller identity.Caller) func(yield func(string, ivoa.Stored) bool) {
	return func(yield func(string, ivoa.Stored) bool) {
		if run := caller.Run.Session; svc.homes != nil && !run.IsZero() { // its engine knows the directory by its own path
			if !yield("file://"+workflow.Shared+"/", workflow.SharedAt(svc.node.Name, run)) {
				return
			}
		}
		if svc.homes != nil && caller.User != "" {
			at := ivoa.Stored{Node: string(svc.node.Name), Store: ivoa.StoreHome}
			if !yield(strings.TrimSuffix(svc.node.URL, "/")+"/home/", at) {
				return
			}
		}
		for _, n := range svc.named {
			if svc.serves(caller, n.Name) && !yield(n.prefix, ivoa.Stored{Node: string(svc.node.Name), Store: n.Name}) {
				return
			}
		}
	}
}
