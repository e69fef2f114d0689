package offers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/verdict"
)

// needPlaces objects to results that can't be sent where the request wants them.
func (q *Inquiry) needPlaces(ctx context.Context, caller identity.Caller, stores storeCheck) {
	told := map[ivoa.Stored]bool{} // one message for each store
	var forRucio []request.Sending
	for _, sending := range request.Sendings(q.Request) {
		switch err := q.svc.takes(caller, sending.Location); {
		case errors.As(err, new(misconfigured)):
			q.objectHere(sending, err.Error())
			continue
		case err != nil:
			q.objectTo(sending, err.Error())
			continue
		}
		if _, is := site.ParseRucio(sending.Location.Unredacted()); is {
			forRucio = append(forRucio, sending)
		}
		place := fanout.Place{Location: sending.Location, Use: fanout.Write}
		at, found := place.At(), stores.findings[place]
		if at.Path = ""; found.Reason == "" || told[at] {
			continue
		}
		if told[at] = true; found.objects {
			q.Hopeless = true
			q.object(found.causeToWrite(), q.aboutPlace(sending, found.Reason))
			continue
		}
		q.Remarks = append(q.Remarks, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelWarn, messageAsked,
			"{node} could not confirm that you may write to its store {store} ({reason}); if you may not, the job will fail when its results are sent",
			"node", at.Node, "store", at.Store, "reason", found.Reason))
	}
	if len(forRucio) > 0 && len(q.Objections) == 0 {
		q.checkRucio(ctx, caller, forRucio)
	}
}

func (q *Inquiry) objectTo(sending request.Sending, reason string) {
	q.Hopeless = true
	q.objectHere(sending, reason)
}

// objectHere is objectTo for a reason that other sites may not have.
func (q *Inquiry) objectHere(sending request.Sending, reason string) {
	q.object(verdict.Unfit, q.aboutPlace(sending, reason))
}

func (q *Inquiry) aboutPlace(sending request.Sending, reason string) ivoa.Message {
	return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageInvalidValue, "{place}: {reason}",
		"path", sending.At, "place", sending.Called, "reason", reason)
}

// takes says why a location takes no results of a caller's, as far as this node knows.
func (svc *Service) takes(caller identity.Caller, location ivoa.Location) error {
	if location.Kind() != ivoa.InStore {
		return svc.named(caller, location)
	}
	err := location.Err()
	if err != nil {
		return err
	}
	at, _ := location.Stored()
	if identity.NodeName(at.Node) != svc.Name {
		err = svc.reachable(caller, at)
	} else {
		_, err = svc.stores.Open(caller, at, filestore.ToWrite)
	}
	if err != nil {
		return errors.New(cmp.Or(problem.Reason(err), err.Error()))
	}
	return nil
}

// named judges a place that isn't named as one of a node.
func (svc *Service) named(caller identity.Caller, location ivoa.Location) error {
	u, err := url.Parse(location.Unredacted())
	if err != nil {
		return err
	}
	scheme := strings.ToLower(u.Scheme)
	if scheme == request.SchemeVOSpace {
		if svc.Results.VOSpace(u.Host) == "" {
			return fmt.Errorf("%s doesn't know the VOSpace %s: its operator can add it (results.vospaces)", svc.Name, u.Host)
		}
		return nil
	}
	if at, is := site.ParseRucio(location.Unredacted()); is {
		if svc.RucioAt(at.Host) == nil { // other sites may
			named := ""
			if u.Host != "" {
				named = fmt.Sprintf(" at %q", u.Host)
			}
			return misconfigured(fmt.Sprintf("%s isn't set up to send results to Rucio%s: its operator must configure a destination storage element (catalogues, bringTo)", svc.Name, named))
		}
		if at.Scope == "" {
			return errors.New("the URL has no scope: write rucio://HOST/SCOPE/NAME")
		}
		return nil
	}
	if at, found := svc.stores.OfBucket(location); found {
		return svc.takes(caller, at.Location())
	}
	if scheme == "s3" {
		return fmt.Errorf("results are written to a bucket through a store, but %s has no store in this bucket: ask its operator for one, or give the full URL of a publicly writable bucket, such as s3+https://s3.example.org/BUCKET/", svc.Name)
	}
	return nil
}

// byStores names places in buckets as the stores of this node that they are: so that every node can
// send results there.
func byStores(svc *Service, req *ivoa.ExecutionRequest) {
	there := func(location ivoa.Location) ivoa.Location {
		if at, found := svc.stores.OfBucket(location.Address()); found {
			return at.Location().WithOptionsOf(location)
		}
		return location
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
