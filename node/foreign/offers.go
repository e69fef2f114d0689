package foreign

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/scheduling"
)

// Bounds of what a broker may offer.
const (
	maxOffers  = 16
	maxSize    = 1 << 20 // cores, or GiB
	maxCost    = 1e9
	maxMetrics = 16
	maxAhead   = 10 * 365 * 24 * time.Hour
	// acceptMargin is taken off an offer's life, for the time that an acceptance needs to arrive.
	acceptMargin = 5 * time.Second
)

// Offer is an offer of a broker that has been checked.
type Offer struct {
	ID        identity.UUID      // the broker's
	Expires   scheduling.Instant // 0: it doesn't say
	Resources scheduling.Resources
	// Start is when the program may begin, after Preparing.
	Start               scheduling.Instant
	Preparing, Duration scheduling.Span
	// Costs are the most that it may cost, if it runs for all of its time.
	Costs     []accounting.Quantity
	Metrics   []scheduling.Amount
	Simulated bool // it is a Starling node that would run nothing
}

// Answer is a broker's answer to a request.
type Answer struct {
	Offers []Offer
	No     string // its reason, where there are no offers
}

// Ask asks for offers, and waits no longer than the broker's timeout. Offers that don't meet
// the request are released; if that leaves none, the error says what was wrong with the first.
func (b *Broker) Ask(ctx context.Context, r *Request) (Answer, error) {
	if c, is := r.document.Executable.(*ivoa.DockerContainer); is && c.Entrypoint != "" && !b.Entrypoint {
		return Answer{No: "it may ignore the entrypoint, and run another program; give only a command"}, nil
	}
	limited, cancel := context.WithTimeout(ctx, b.Timeout)
	defer cancel()
	set, err := b.offerSet(limited, r)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = b.tooSlow()
		b.health.timedOut(b.Now(), err)
	}
	if err != nil {
		return Answer{}, err
	}
	b.health.answered(b.Now())
	if set.Result == ivoa.No {
		return Answer{No: cmp.Or(complaints(&set.Component), "it doesn't say why")}, nil
	}
	if set.Result != ivoa.Yes || len(set.Offers) == 0 {
		return Answer{}, errors.New("its answer has neither offers nor a NO")
	}
	var answer Answer
	var wrong error
	for _, s := range set.Offers[:min(len(set.Offers), maxOffers)] {
		o, err := readOffer(s, r, b.Currency, b.Now())
		switch {
		case slices.ContainsFunc(answer.Offers, func(other Offer) bool { return other.ID == o.ID }):
		case err == nil:
			answer.Offers = append(answer.Offers, o)
		default:
			if wrong = cmp.Or(wrong, err); !o.ID.IsZero() {
				b.Release(o.ID)
			}
		}
	}
	if len(answer.Offers) == 0 {
		return Answer{}, fmt.Errorf("its offer %w", wrong)
	}
	return answer, nil
}

func (b *Broker) tooSlow() error {
	return fmt.Errorf("it didn't answer within %s", b.Timeout)
}

func (b *Broker) offerSet(ctx context.Context, r *Request) (*ivoa.OfferSet, error) {
	body, location, err := b.call(ctx, "/requests", r.document)
	if err != nil {
		return nil, err
	}
	// Of a bare redirect only the UUID is used, so that it can't lead the token elsewhere.
	if id, wrong := identity.ParseUUID(path.Base(location)); len(bytes.TrimSpace(body)) == 0 && wrong == nil {
		if body, _, err = b.call(ctx, "/offersets/"+id.String(), nil); err != nil {
			return nil, err
		}
	}
	var set ivoa.OfferSet
	return &set, decode(body, &set)
}

// readOffer checks an offer against its request. More cores, memory and time than were asked for
// are no fault: the reference doubles them. The error completes "its offer".
func readOffer(s *ivoa.Session, r *Request, currency accounting.Unit, now time.Time) (o Offer, err error) {
	if o.ID, err = identity.ParseUUID(s.UUID()); err != nil {
		return Offer{}, errors.New("has no UUID")
	}
	compute, simple := s.Compute.(*ivoa.SimpleComputeResource)
	switch {
	case s.Phase != ivoa.SessionOffered:
		return o, fmt.Errorf("is in the phase %q", text.Clip(clean(string(s.Phase)), 20))
	case !s.Expires.IsZero() && s.Expires.Before(now.Add(acceptMargin)):
		return o, errors.New("has expired already, by this node's clock")
	case !sameProgram(s.Executable, r.document.Executable):
		return o, errors.New("is for another program")
	case len(s.Data) != len(r.document.Data):
		return o, errors.New("is for other data")
	case !simple:
		return o, errors.New("has no compute resource of a known kind")
	}
	if !s.Expires.IsZero() {
		o.Expires = scheduling.InstantOf(now.Add(min(s.Expires.Sub(now), maxAhead) - acceptMargin))
	}
	if o.Resources.Cores, err = readSize(compute.Cores, r.demand.Min.Cores, "cores"); err != nil {
		return o, err
	}
	if o.Resources.Memory, err = readSize(compute.Memory, r.demand.Min.Memory, "GiB of memory"); err != nil {
		return o, err
	}
	o.Resources.Storage = r.demand.Min.Storage
	if err := o.readSchedule(cmp.Or(s.Schedule, compute.Schedule), r.demand, now); err != nil {
		return o, err
	}
	o.Simulated = slices.ContainsFunc(s.Meta.Messages, func(m ivoa.Message) bool { return m.Kind == ivoa.MessageSimulated })
	o.Metrics = readMetrics(slices.Concat(s.Metrics, compute.Metrics))
	o.Costs, err = readCosts(slices.Concat(s.Costs, compute.Costs), currency)
	return o, err
}

// sameProgram ignores what a broker fills in, such as the image's platform.
func sameProgram(offered, asked ivoa.Executable) bool {
	switch asked := asked.(type) {
	case *ivoa.DockerContainer:
		o, is := offered.(*ivoa.DockerContainer)
		return is && o.Image != nil && slices.Equal(o.Image.Locations, asked.Image.Locations) && (asked.Image.Digest == "" || o.Image.Digest == asked.Image.Digest) &&
			slices.Equal(o.Command, asked.Command) && o.Entrypoint == asked.Entrypoint && maps.Equal(o.Environment, asked.Environment)
	case *ivoa.SingularityContainer:
		o, is := offered.(*ivoa.SingularityContainer)
		return is && o.Location == asked.Location
	}
	return false
}

// readSize returns the size that an offer guarantees.
func readSize(offered *ivoa.Range, needed int64, what string) (int64, error) {
	if offered == nil || offered.Min == nil && offered.Max == nil {
		return 0, fmt.Errorf("doesn't say how many %s it has", what)
	}
	size := *cmp.Or(offered.Min, offered.Max)
	if size < needed || size > maxSize {
		return 0, fmt.Errorf("has %d %s, where %d were asked for", size, what, needed)
	}
	return size, nil
}

// readSchedule reads when and for how long. What the offer leaves out is as it was asked for.
func (o *Offer) readSchedule(s *ivoa.Schedule, asked scheduling.Demand, now time.Time) error {
	s = cmp.Or(s, &ivoa.Schedule{})
	available, preparing := cmp.Or(s.Available, &ivoa.StartDuration{}), cmp.Or(s.Preparing, &ivoa.StartDuration{})
	o.Start, o.Duration = max(scheduling.InstantOf(now), asked.Start.Earliest), asked.Duration
	if available.Start != "" {
		start, err := ivoa.ParseInterval(available.Start)
		if err != nil || start.Start.After(now.Add(maxAhead)) {
			return errors.New("doesn't say when it begins")
		}
		o.Start = scheduling.InstantOf(now.Add(max(0, start.Start.Sub(now))))
	}
	if available.Duration != "" {
		length, err := ivoa.ParseDuration(available.Duration)
		if err != nil || length > maxAhead {
			return errors.New("doesn't say how long it lasts")
		}
		o.Duration = scheduling.SpanOf(length)
	}
	if length, err := ivoa.ParseDuration(preparing.Duration); err == nil && length > 0 {
		o.Preparing = min(scheduling.SpanOf(length), o.Start.Sub(scheduling.InstantOf(now)))
	}
	switch {
	case o.Duration < asked.Duration:
		return fmt.Errorf("lasts %s, where %s were asked for", text.Duration(o.Duration.Duration()), text.Duration(asked.Duration.Duration()))
	case o.Start < asked.Start.Earliest, asked.Start.Latest != 0 && o.Start > asked.Start.Latest:
		return fmt.Errorf("begins at %s, which isn't within the time that was asked for", ivoa.FormatInstant(o.Start.Time()))
	}
	return nil
}

// readCosts reads the first cost of each of the standard's types. Other types have no unit that this node knows.
func readCosts(items []ivoa.CostItem, currency accounting.Unit) (costs []accounting.Quantity, err error) {
	for _, known := range []struct {
		kind string
		name accounting.Resource
		unit accounting.Unit
	}{
		{ivoa.CostMonetary, accounting.Monetary, currency},
		{ivoa.CostEnergy, accounting.Energy, accounting.KilowattHours},
		{ivoa.CostCarbon, accounting.Carbon, accounting.Kilograms},
	} {
		at := slices.IndexFunc(items, func(item ivoa.CostItem) bool { return item.Cost().Type == known.kind })
		if at < 0 {
			continue
		}
		cost, is := items[at].(*ivoa.FloatCost)
		if !is || cost.Min == nil && cost.Max == nil {
			return nil, errors.New("has a cost without an amount")
		}
		cost = cost.ForNodes()
		value := *cmp.Or(cost.Max, cost.Min)
		if !(value >= 0 && value <= maxCost) {
			return nil, fmt.Errorf("costs %g", value)
		}
		// Starling nodes put the currency into the description.
		if said := cost.Description; known.name == accounting.Monetary && isCurrency(said) && said != string(currency) {
			return nil, fmt.Errorf("is priced in %s, and this node's configuration expects %s", said, currency)
		}
		q, err := accounting.NewQuantity(known.name, strconv.FormatFloat(value, 'f', 6, 64), known.unit)
		if err != nil {
			return nil, fmt.Errorf("has a cost that can't be recorded: %w", err)
		}
		costs = append(costs, q)
	}
	return costs, nil
}

func isCurrency(s string) bool {
	return len(s) == 3 && strings.Trim(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

// readMetrics reads the least that is promised of each type.
func readMetrics(items []ivoa.MetricItem) (metrics []scheduling.Amount) {
	for _, item := range items {
		m, is := item.(*ivoa.FloatMetric)
		if !is || m.Min == nil || !(*m.Min >= 0 && *m.Min <= maxCost) || m.Type != clean(m.Type) || len(metrics) == maxMetrics ||
			slices.ContainsFunc(metrics, func(a scheduling.Amount) bool { return a.Type == m.Type }) {
			continue
		}
		metrics = append(metrics, scheduling.Amount{Type: m.Type, Value: *m.Min})
	}
	return metrics
}
