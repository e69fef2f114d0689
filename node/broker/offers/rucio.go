package offers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/broker/request"
	"starling/node/data/catalogue/rucio"
	"starling/node/site"
	"starling/node/worker"
)

const (
	// rucioTimeout bounds the checks of one request at Rucio, unless a peer waits for the answer.
	rucioTimeout = 10 * time.Second
	// maxRucioChecks is how many of a request's results are checked there.
	maxRucioChecks = 16
)

// checkRucio asks Rucio whether it would take the results, so that nobody learns it only after the program
// has run. A Rucio that doesn't answer gets a warning and no refusal: it may be back by then.
func (q *Inquiry) checkRucio(ctx context.Context, caller identity.Caller, sendings []request.Sending) {
	timeout := rucioTimeout
	if len(caller.Via) > 0 {
		timeout = q.svc.Placement.Deadline / 2
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sendings = sendings[:min(len(sendings), maxRucioChecks)]
	errs := make([]error, len(sendings))
	var calls worker.Group
	calls.SetLimit(mostLookedUp)
	for i, sending := range sendings {
		calls.Go(func() {
			at, _ := site.ParseRucio(sending.Location.Unredacted())
			errs[i] = q.svc.rucioTakes(ctx, caller, at)
		})
	}
	calls.Wait()
	for i, err := range errs {
		switch {
		case errors.Is(err, rucio.ErrName):
			q.objectTo(sendings[i], err.Error())
		case errors.Is(err, rucio.ErrRefused), errors.As(err, new(misconfigured)): // other sites have other storage elements
			q.objectHere(sendings[i], err.Error())
		case err != nil:
			if errors.Is(err, context.DeadlineExceeded) {
				err = errors.New("it has not answered in time")
			}
			q.Remarks = append(q.Remarks, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelWarn, MessageCatalogue,
				"{place}: Rucio could not confirm that it will accept the results ({reason}); if it doesn't, the job will fail when they are sent",
				"place", sendings[i].Called, "reason", outbound.Plain(err).Error()))
		}
	}
}

// misconfigured says what the site's configuration lacks.
type misconfigured string

func (m misconfigured) Error() string { return string(m) }

// rucioTakes says why results can't be stored at a location.
func (svc *Service) rucioTakes(ctx context.Context, caller identity.Caller, at site.RucioLocation) error {
	target, keeper := svc.RucioAt(at.Host), svc.Credentials
	lacks := func(format string, values ...any) error {
		return misconfigured(fmt.Sprintf("%s can't send results to Rucio: its operator must ", svc.Name) + fmt.Sprintf(format, values...))
	}
	wantsTokens := keeper.Protects(target.URL)
	if wantsTokens && !keeper.CanWrite(target.URL) {
		return lacks("configure a token scope that allows writing to %s (dataTokens[].write)", target.URL)
	}
	// Of the files of a whole scope no name is known yet.
	location, err := target.Writer(at.RucioGroup, svc.tokensOf(caller)).Check(ctx, cmp.Or(at.Dataset, at.Name, "file"))
	if err != nil || !wantsTokens && !keeper.Protects(location) {
		return err
	}
	switch directory := svc.ScopeDirectory(target, at.Scope); {
	case !keeper.CanWrite(location):
		return lacks("add the storage of %s to dataTokens with a write scope; Rucio expects the files at %s", target.Element, location)
	case !keeper.CanWrite(directory) || !strings.HasPrefix(withoutPort443(location), withoutPort443(directory)+"/"):
		return lacks("set the url of %s to its prefix in Rucio (storageElements[].url); Rucio expects the files at %s", target.Element, location)
	}
	return nil
}

// withoutPort443 leaves out the port that Rucio always writes, and people seldom do.
func withoutPort443(location string) string { return strings.Replace(location, ":443/", "/", 1) }
