package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/data/software"
	"starling/scheduling"
)

// Discovery answers requests for offers, data, software and policy checks.
type Discovery interface {
	OfferSets
	PolicyChecker
	DataFinder
	Starter
}

// Starter starts sessions in one step, and knows the programs that they can name.
type Starter interface {
	Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error)
	// StepRefused records at a run why one of its steps wasn't accepted.
	StepRefused(run identity.Run, name, reason string)
	// Software finds programs by name; nil: no service knows any.
	Software() *software.Finder
}

// OfferSets answers requests with offers.
type OfferSets interface {
	Ask(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error)
	OfferSet(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error)
}

// PolicyChecker tries the site's policy on a request.
type PolicyChecker interface {
	// CheckPolicy says what the site's policy makes of a request, without asking for
	// offers: zero whom is the caller, zero at is now.
	CheckPolicy(ctx context.Context, caller identity.Caller, whom wire.PolicySubject, req *ivoa.ExecutionRequest, notices []ivoa.Notice, priority scheduling.Priority, at time.Time) (*wire.PolicyCheck, error)
}

// DataFinder locates data.
type DataFinder interface {
	// Whereabouts says where data are, and how far from each site.
	Whereabouts(ctx context.Context, caller identity.Caller, names []string, data []ivoa.DataResource) []wire.Whereabouts
}

// discoveryHandlers answer for a broker.
type discoveryHandlers struct{ Broker Discovery }

// mostNamed is how many data may be asked for at once.
const mostNamed = 100

// dataAnswer is what GET /data answers.
type dataAnswer struct {
	Data []wire.Whereabouts `json:"data"`
}

// Data answers GET /data: where data are, how large, and how long they take to each site.
func (h discoveryHandlers) Data(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	q := v.Query("name")
	names := q.All("name")
	if len(names) > mostNamed {
		q.Wrong("name", fmt.Sprintf("at most %d data are found at once", mostNamed))
	}
	data := make([]ivoa.DataResource, 0, len(names))
	for _, name := range names {
		d, err := ivoa.DataNamed(name)
		if err != nil {
			q.Wrong("name", fmt.Sprintf("%.80q: %v", name, err))
			break
		}
		data = append(data, d)
	}
	if q.Err != nil {
		return q.Err
	}
	return v.AnswerJSON(http.StatusOK, dataAnswer{h.Broker.Whereabouts(v.Request().Context(), v.Caller, names, data)})
}
