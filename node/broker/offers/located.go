package offers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/tracing"
	"starling/node/broker/request"
	"starling/node/data/catalogue"
	"starling/node/problem"
	"starling/node/verdict"
	"starling/node/worker"
)

// MessageCatalogue says what a catalogue of data could not tell.
const MessageCatalogue = "urn:starling:message:catalogue"

// locate asks the catalogues where the data of a request are, and writes what they know into the
// request, for this node and for those that it asks. Missing is what there isn't; remarks is what
// nobody could tell. The error has problem.CodePending where a look-up that offers depend on goes on.
func (svc *Service) locate(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (missing []objection, remarks []ivoa.Message, err error) {
	if len(caller.Via) > 0 && len(req.Data) > 0 { // the peer must hear that the look-up goes on before it gives up on this node
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, svc.Placement.Deadline/2)
		defer cancel()
	}
	findings, written := make([]catalogue.Finding, len(req.Data)), request.Written(req)
	places, unlisted := make(chan struct{}, mostLookedUp), make([]error, len(req.Data))
	var all worker.Group
	for i, d := range req.Data {
		if len(caller.Via) == 0 { // else another node has asked already
			d.Place().Found = nil
		}
		if d.Place().Found != nil || written[i] || !svc.Catalogues.Knows(d) {
			continue
		}
		places <- struct{}{}
		all.Go(func() {
			defer func() { <-places }()
			ctx, span := tracing.Start(ctx, "ask catalogues")
			defer span.End()
			findings[i] = svc.Catalogues.Find(ctx, caller.User, d, svc.tokensOf(caller))
			d.Place().Found, unlisted[i] = svc.Shorten(caller.User, narrowed(findings[i].Found, d.Place().Only))
		})
	}
	all.Wait()
	room, counted := catalogue.MaxBytesAtOnce, map[*ivoa.FoundFile]bool{}
	for i, f := range findings {
		called := cmp.Or(req.Data[i].Base().Name(), strconv.Itoa(i+1))
		if f.Found != nil && len(f.Found.Files) > 0 { // the files of a run may all be of one dataset, which is kept once
			if counted[&f.Found.Files[0]] {
				f.Bytes = 0
			}
			counted[&f.Found.Files[0]] = true
		}
		if room -= f.Bytes; room < 0 && f.Bytes > 0 {
			req.Data[i].Place().Found, unlisted[i] = nil, errors.New("the inputs of this request have too many files in total: split them across several jobs")
		}
		if unlisted[i] != nil {
			missing = append(missing, objection{verdict.Unfit, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceLimit, "data {data}: {reason}", "data", called, "reason", unlisted[i].Error())})
		}
		if f.Err == nil {
			continue
		}
		pairs := []string{"path", "/data/" + strconv.Itoa(i), "data", called, "catalogue", f.Catalogue, "reason", outbound.Plain(f.Err).Error()}
		now := svc.Now().Time()
		switch {
		case f.Final():
			missing = append(missing, objection{verdict.Invalid, ivoa.NewMessage(now, ivoa.LevelError, ivoa.MessageResourceNotFound, "data {data}: {reason}, according to the catalogue {catalogue}", append(pairs, absentValue, "true")...)})
		case f.Pending && !catalogue.Optional(req.Data[i]):
			err = pending("the catalogue " + f.Catalogue + " is still looking up the data " + called)
		case f.Found != nil:
			remarks = append(remarks, ivoa.NewMessage(now, ivoa.LevelWarn, MessageCatalogue, "data {data}: the catalogue {catalogue} doesn't answer ({reason}); using its answer from {asked}",
				append(pairs, "asked", ivoa.FormatInstant(f.Found.Asked.Time))...))
		default:
			remarks = append(remarks, ivoa.NewMessage(now, ivoa.LevelWarn, MessageCatalogue, "data {data}: the catalogue {catalogue} can't locate the data: {reason}", pairs...))
		}
	}
	if err == nil && len(missing) == 0 {
		missing = svc.unnarrowed(req)
	}
	if len(missing) > 0 { // the answer is NO, whatever else is found
		return missing, remarks, nil
	}
	return nil, remarks, err
}

// unlocated says which catalogue has failed on data that can't be fetched without it; nil: none has.
func (q *Inquiry) unlocated() *ivoa.Message {
	for i, d := range q.Request.Data {
		at := slices.IndexFunc(q.Remarks, func(m ivoa.Message) bool {
			return m.Kind == MessageCatalogue && m.Values["path"] == "/data/"+strconv.Itoa(i)
		})
		if at < 0 || d.Place().Found != nil || catalogue.Optional(d) {
			continue
		}
		failed := q.Remarks[at].Values
		why := ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported, "{site} can't fetch the data {data}, since the catalogue {catalogue} failed: {reason}",
			"site", string(q.svc.Name), "data", failed["data"], "kind", d.Base().Kind, "catalogue", failed["catalogue"], "reason", failed["reason"])
		return &why
	}
	return nil
}

func pending(detail string) error {
	return &problem.Problem{Code: problem.CodePending, Detail: detail, RetryAfter: time.Second}
}

// pendingElsewhere returns a problem with CodePending if a peer is still looking up the data.
func (q *Inquiry) pendingElsewhere() error {
	for _, a := range q.Others.answers {
		if why := new(fanout.Fault); errors.As(a.Err, &why) && why.Pending {
			return pending(string(a.Node) + ": " + why.Detail)
		}
	}
	return nil
}

// tokenReuse is how long a look-up uses a token before it gets another. Issuers' tokens last longer.
const tokenReuse = time.Minute

// tokensOf gets tokens for services on behalf of a caller. A look-up may make a request for each
// file, so the token of a service is reused.
func (svc *Service) tokensOf(caller identity.Caller) catalogue.Tokens {
	var last struct {
		sync.Mutex
		service string
		token   identity.Secret
		until   time.Time
	}
	return func(ctx context.Context, service string) (identity.Secret, error) {
		last.Lock()
		defer last.Unlock()
		now := svc.Now().Time()
		if last.service == service && now.Before(last.until) {
			return last.token, nil
		}
		token, err := svc.Credentials.Token(ctx, caller, service)
		if err != nil {
			return token, cmp.Or(ctx.Err(), err)
		}
		last.service, last.token, last.until = service, token, now.Add(tokenReuse)
		return token, nil
	}
}
