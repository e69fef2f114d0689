package offers

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/policy"
	"starling/node/request"
	"starling/node/request/urls"
)

// needPlaces objects to results that can't be sent where the request wants them. Whether a store
// of another node takes them, that one says when they come.
func (q *Inquiry) needPlaces(caller identity.Caller) {
	for _, sending := range request.Sendings(q.Request) {
		if err := q.svc.takes(caller, sending.Location); err != nil {
			q.Hopeless = true
			q.Objections = append(q.Objections, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageInvalidValue, "{place}: {reason}",
				"path", sending.At, "place", sending.Called, "reason", err.Error()))
		}
	}
}

// takes says why a location takes no results of a caller's.
func (svc *Service) takes(caller identity.Caller, location string) error {
	at, stored, err := ivoa.ParseStored(location)
	if err != nil {
		return err
	}
	if !stored {
		return svc.named(caller, location)
	}
	node := identity.NodeName(at.Node)
	if node != svc.Name {
		return svc.known(node)
	}
	if at.Store == ivoa.StoreHome {
		if svc.Home == "" {
			return fmt.Errorf("node %s keeps no files of users", node)
		}
		return nil
	}
	i := slices.IndexFunc(svc.Stores, func(s config.Store) bool { return s.Name == at.Store })
	switch {
	case i < 0 || !policy.Serves(svc.Stores[i].Serves).Admits(caller) && len(caller.Via) == 0:
		return fmt.Errorf("node %s has no store %s, or it isn't for you", node, at.Store)
	case svc.Stores[i].ReadOnly:
		return fmt.Errorf("store %s of node %s is read-only", at.Store, node)
	}
	return nil
}

// named judges a place that isn't named as one of a node.
func (svc *Service) named(caller identity.Caller, location string) error {
	u, err := url.Parse(location)
	if err != nil {
		return err
	}
	scheme := strings.ToLower(u.Scheme)
	if scheme == urls.SchemeVOSpace {
		if svc.VOSpace(u.Host) == "" {
			return fmt.Errorf("%s doesn't know the VOSpace %s: its operator can add it (results.vospaces)", svc.Name, u.Host)
		}
		return nil
	}
	if scheme == urls.SchemeRucio {
		if svc.RucioAt(u.Host) == nil {
			return fmt.Errorf("%s sends nothing to Rucio at %q: its operator can name a storage element for that (catalogues, bringTo)", svc.Name, u.Host)
		}
		return nil
	}
	if at, found := svc.stores.OfBucket(location); found {
		return svc.takes(caller, at.Location())
	}
	if scheme == "s3" {
		return fmt.Errorf("results go to buckets by way of a store, and %s has none in this bucket: ask its operator for one, or name the service of a bucket that everybody can write to, as s3+https://s3.example.org/BUCKET/", svc.Name)
	}
	return nil
}

// byStores names places in buckets as the stores of this node that they are: so that every node can
// send results there.
func byStores(svc *Service, req *ivoa.ExecutionRequest) {
	there := func(location string) string {
		plain, said, has := strings.Cut(location, "#")
		at, found := svc.stores.OfBucket(plain)
		if !found {
			return location
		}
		if plain = at.Location(); has {
			plain += "#" + said
		}
		return plain
	}
	if task, ok := req.Executable.(*ivoa.Task); ok {
		for i := range task.Results {
			task.Results[i].Location = there(task.Results[i].Location)
		}
	}
	for i, is := range request.Written(req) {
		if d, ok := req.Data[i].(*ivoa.SimpleDataResource); ok && is {
			d.Location = there(d.Location)
		}
	}
}
