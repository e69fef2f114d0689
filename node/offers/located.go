package offers

import (
	"cmp"
	"context"
	"strconv"
	"sync"

	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/tracing"
	"starling/node/request"
)

// MessageCatalogue says what a catalogue of data could not tell.
const MessageCatalogue = "urn:starling:message:catalogue"

// locate asks the catalogues where the data of a request are, and writes what they know into the
// request, for this node and for those that it asks. Missing is what there isn't; remarks is what
// nobody could tell in time.
func (svc *Service) locate(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest) (missing, remarks []ivoa.Message) {
	findings, written := make([]catalogue.Finding, len(req.Data)), request.Written(req)
	places := make(chan struct{}, mostLookedUp)
	var all sync.WaitGroup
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
			d.Place().Found = findings[i].Found
		})
	}
	all.Wait()
	for i, f := range findings {
		if f.Err == nil {
			continue
		}
		called := cmp.Or(req.Data[i].Base().Name(), strconv.Itoa(i+1))
		pairs := []string{"path", "/data/" + strconv.Itoa(i), "data", called, "catalogue", f.Catalogue, "reason", outbound.Plain(f.Err).Error()}
		now := svc.Now().Time()
		switch {
		case f.Final():
			missing = append(missing, ivoa.NewMessage(now, ivoa.LevelError, ivoa.MessageResourceNotFound, "data {data}: {reason}, says the catalogue {catalogue}", pairs...))
		case f.Found != nil:
			remarks = append(remarks, ivoa.NewMessage(now, ivoa.LevelInfo, MessageCatalogue, "data {data}: the catalogue {catalogue} doesn't tell now ({reason}); this goes by what it said at {asked}",
				append(pairs, "asked", ivoa.FormatInstant(f.Found.Asked.Time))...))
		default:
			remarks = append(remarks, ivoa.NewMessage(now, ivoa.LevelWarn, MessageCatalogue, "data {data}: the catalogue {catalogue} doesn't tell where the data are: {reason}", pairs...))
		}
	}
	return missing, remarks
}

// tokensOf gets tokens for services on behalf of a caller.
func (svc *Service) tokensOf(caller identity.Caller) catalogue.Tokens {
	return func(ctx context.Context, service string) (identity.Secret, error) {
		token, err := svc.Credentials.Token(ctx, caller, service)
		if err != nil && ctx.Err() != nil {
			return token, ctx.Err()
		}
		return token, err
	}
}
