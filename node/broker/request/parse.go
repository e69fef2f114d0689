// Package request reads requests: what to look for on the timelines, which data have to come
// from where, and everything that is wrong, so that a user hears of all of it at once. It has
// no state and no side effects.
package request

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/documents"
	"starling/node/config"
	"starling/node/data/cache"
	"starling/node/data/catalogue"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/workflow"
	"starling/scheduling"
	"starling/scheduling/bandwidth"
)

// Parsed is a request as a node understands it: what to look for on the timelines, and the
// request itself with its references made good.
type Parsed struct {
	Request   *ivoa.ExecutionRequest
	Name      string
	Kind      string   // of the executable
	DataKinds []string // what else its executor must take: kinds of data to stage, of a task's steps, and images
	Schemes   []string // URL schemes of simple data resources
	Bytes     int64    // to be staged, as far as the request says
	Items     []bandwidth.Item
	Transfer  bandwidth.Plan // of the items, to this site
	Staging   []store.Staging
	InPlace   InPlace
	// InputStorage is how many GiB of its storage another site may not need, which reads the data in place.
	InputStorage int64
	Room         store.Room
	Bringing     scheduling.Span // how long it takes until data are here that the site's own services bring first
	FromTape     bool            // some of them
	unlocated    []string        // kinds of data of which the request itself has no URL
	Storages     []wanted
	Executor     identity.UUID // that keeps storage which is to be used again; zero: any
	Demand       scheduling.Demand
	Times        scheduling.Timing // without a kind where the request has none
	Constraints  scheduling.Constraints
	MaxCost      []accounting.Quantity // its limits, for the terms
	Remarks      []ivoa.Message        // worth saying, whatever the answer is
	Objections   []ivoa.Message        // each alone makes the answer NO
	Results      int                   // how many are to be sent
	Part         store.Part            // of which session this is to be one, if any
	Hopeless     bool                  // some objection is to the request itself, so that all sites would make it
}

// reader reads a request, gathering everything that is wrong
// with it, so that the user hears of all of it at once.
type reader struct {
	judge
	offers config.Offers
	names  map[string]int // name or client's UUID: place in the walk
	kept   []*store.Kept  // storage of the caller's that the request refers to
	ours   identity.Tag   // of the UUIDs that this node gives

	model       *bandwidth.Model
	cache       *cache.Cache
	catalogues  *catalogue.Finder
	directories Directories
	executors   func(*Parsed) []despatch.Registration
	takers      []despatch.Registration // the executors that could run it, but for its data

	known       bool // what the site has
	engines     []workflow.Engine
	unusable    string
	mayRunImage func(image string) bool
	beside      []ivoa.DataResource // what comes with a workflow

	components []documents.Base // the walk, once it is complete
	written    []bool           // which data the session only writes
}

// Known is what a node knows of the storage that a request refers to, and of how data come to
// it.
type Known struct {
	Kept        []*store.Kept // of the caller's
	Node        identity.Tag  // of the UUIDs that this node gives
	Model       *bandwidth.Model
	Cache       *cache.Cache      // nil: the site has none
	Catalogues  *catalogue.Finder // nil: there are none, and nobody brings data
	Directories Directories
	// Executors lists those that could run what is known of a request so far; nil: nobody knows.
	Executors func(*Parsed) []despatch.Registration
	Engines   []workflow.Engine // that run workflows here
	// MayRunImage reports whether any site may run a workflow's step in an image; nil: nobody knows.
	MayRunImage func(image string) bool
	// Needs are those that every job has at the site.
	Needs []string
	// Unusable says why an engine for the request's workflow isn't among them.
	Unusable string
}

// Parse reads a request. It has no side effects and needs no lock; the
// request is changed: references become places, and data without storage get
// some. Where a value isn't of its format at all the error is a Problem, for a
// 400; what is well-formed but can't be is an objection, for a NO.
func Parse(req *ivoa.ExecutionRequest, notices []ivoa.Notice, now time.Time, offers config.Offers, known ...Known) (*Parsed, error) {
	r := &reader{judge: judge{Parsed: &Parsed{Request: req}, now: now}, offers: offers, names: map[string]int{}}
	for _, k := range known {
		r.kept, r.ours, r.model, r.cache, r.engines = k.Kept, k.Node, k.Model, k.Cache, k.Engines
		r.unusable, r.DataKinds = k.Unusable, k.Needs
		r.catalogues, r.directories, r.executors = k.Catalogues, k.Directories, k.Executors
		r.mayRunImage, r.known = k.MayRunImage, true
	}
	if r.model == nil {
		r.model = bandwidth.New(bandwidth.Default())
	}
	for _, n := range notices {
		r.notice(n)
	}
	r.membership()
	r.executable()
	r.complete()
	r.register()
	r.compute()
	r.storage()
	r.data()
	r.fetch()
	r.volumes()
	r.settings()
	r.results()
	if err := r.schedule(); err != nil {
		return nil, err
	}
	if err := r.lifetimes(); err != nil {
		return nil, err
	}
	r.wishes()
	r.Demand.Releasing = releasing
	if err := r.timing(); err != nil {
		return nil, err
	}
	r.Demand.Max.Storage = min(r.Demand.Max.Storage, max(MaxAmount, r.Demand.Min.Storage))
	if r.Demand.Min.Storage > MaxAmount {
		r.object(ivoa.MessageResourceLimit, "the storage resources add up to {size} GiB, which is more than any site has", "size", strconv.FormatInt(r.Demand.Min.Storage, 10))
	}
	r.machines()
	return r.Parsed, nil
}

// maxPart bounds the name of a part, in bytes.
const maxPart = 100

// membership reads of which session this one is to be part, a rerun or a successor.
func (r *reader) membership() {
	if first := r.Request.RerunOf; first != "" {
		if _, err := identity.ParseUUID(first); err != nil {
			r.object(ivoa.MessageInvalidValue, "{path}: {reason}", "path", "/rerunOf", "reason", err.Error())
		}
	}
	for _, job := range r.Request.Synced {
		if _, err := identity.ParseUUID(job); err != nil {
			r.object(ivoa.MessageInvalidValue, "{path}: {reason}", "path", "/synced", "reason", err.Error())
			break
		}
	}
	if r.Request.PartOf == "" && r.Request.Part == "" {
		return
	}
	of, err := identity.ParseUUID(r.Request.PartOf)
	if err != nil {
		r.object(ivoa.MessageInvalidValue, "{path}: {reason}", "path", "/partOf", "reason", err.Error())
	}
	if name := r.Request.Part; len(name) > maxPart || name != text.Line(name, maxPart) {
		r.object(ivoa.MessageInvalidValue, "{path} must be one line of at most {most} bytes", "path", "/part", "most", strconv.Itoa(maxPart))
	}
	r.Part = store.Part{Of: of, Name: r.Request.Part}
}

// schedule reads the duration and the interval in which to start.
func (r *reader) schedule() error {
	duration := r.offers.DefaultDuration
	if r.Request.Schedule != nil && r.Request.Schedule.Requested != nil {
		requested := r.Request.Schedule.Requested
		if requested.Duration != "" {
			asked, err := ivoa.ParseDuration(requested.Duration)
			if err != nil {
				return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/requested/duration", Detail: err.Error()}
			}
			duration = asked
		}
		if requested.Start != "" {
			interval, err := startOf(requested.Start)
			if err != nil {
				return &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/requested/start", Detail: err.Error()}
			}
			r.start(interval)
		}
	}
	if duration <= 0 {
		r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be more than 0", "path", "/schedule/requested/duration", "value", ivoa.FormatDuration(duration))
	}
	if duration > r.offers.MaxDuration {
		r.objectHere(ivoa.MessageResourceLimit, "{path} is {asked}: this site runs nothing for longer than {longest}", "path", "/schedule/requested/duration",
			"value", ivoa.FormatDuration(duration), "limit", ivoa.FormatDuration(r.offers.MaxDuration),
			"asked", text.Duration(duration), "longest", text.Duration(r.offers.MaxDuration))
	}
	r.Demand.Duration = scheduling.SpanOf(duration)
	return nil
}

// startOf reads when a session may start: within an interval, or at any time from an instant on.
func startOf(text string) (ivoa.Interval, error) {
	if strings.Contains(text, "/") {
		return ivoa.ParseInterval(text)
	}
	from, err := ivoa.ParseInstant(text)
	if err != nil { // whose message names the usual form
		return ivoa.ParseInterval(text)
	}
	return ivoa.Interval{Start: from, End: from.Add(openEnded)}, nil
}

// openEnded is longer than anybody plans ahead.
const openEnded = 50 * 365 * 24 * time.Hour

func (r *reader) start(interval ivoa.Interval) {
	if interval.Reversed() {
		r.object(ivoa.MessageInvalidValue, "{path} ends before it begins", "path", "/schedule/requested/start")
		return
	}
	if interval.End.Before(r.now) {
		r.object(ivoa.MessageInvalidValue, "{path} is in the past: it ended at {end}", "path", "/schedule/requested/start", "end", ivoa.FormatInstant(interval.End))
	}
	r.Demand.Start = scheduling.StartInterval{Earliest: scheduling.InstantOf(interval.Start), Latest: scheduling.InstantOf(interval.End)}
}

// wishes reads the limits on costs and metrics.
func (r *reader) wishes() {
	for _, c := range r.components {
		if len(c.Base().Costs)+len(c.Base().Metrics) > 0 { // no objection: offers have them there, and clients copy offers
			r.remark(ivoa.MessageInvalidValue, "costs and metrics inside compute or another component limit nothing: move them to the top level of the request")
			break
		}
	}
	for i, c := range r.Request.Costs {
		float, ok := c.(*ivoa.FloatCost)
		if !ok {
			r.unknown("cost", c.Cost().Kind)
			continue
		}
		path := fmt.Sprintf("/costs/%d", i)
		r.measure(path, ivoa.CostPrefix, &float.Quantity)
		r.ordered(path, float.Min, float.Max)
		switch {
		case float.Max != nil:
			r.Constraints.AtMost = append(r.Constraints.AtMost, scheduling.Amount{Type: float.Type, Value: *float.Max})
		case float.Min != nil:
			r.remark(ivoa.MessageMissingRequiredValue, "{path} has a min but no max, so it has no effect: a cost takes only an upper limit", "path", path)
		default:
			r.remark(ivoa.MessageMissingRequiredValue, "{path} has no max, so it has no effect", "path", path)
		}
	}
	r.MaxCost = store.CostLimits(r.Request.Costs)
	for i, m := range r.Request.Metrics {
		float, ok := m.(*ivoa.FloatMetric)
		if !ok {
			r.unknown("metric", m.Metric().Kind)
			continue
		}
		path := fmt.Sprintf("/metrics/%d", i)
		r.measure(path, ivoa.MetricPrefix, &float.Quantity)
		r.ordered(path, float.Min, float.Max)
		switch {
		case float.Min != nil:
			r.Constraints.AtLeast = append(r.Constraints.AtLeast, scheduling.Amount{Type: float.Type, Value: *float.Min})
		case float.Max != nil:
			r.remark(ivoa.MessageMissingRequiredValue, "{path} has a max but no min, so it has no effect: a metric takes only a lower limit", "path", path)
		default:
			r.remark(ivoa.MessageMissingRequiredValue, "{path} has no min, so it has no effect", "path", path)
		}
	}
}

func AddOnce(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// IsData reports whether a kind is one of data, or says what an executor does with
// them, which nobody runs.
func IsData(kind string) bool {
	_, token := despatch.RunTokenOf(kind)
	return token || IsGangKind(kind) || despatch.IsInstallerKind(kind) || strings.HasPrefix(kind, ivoa.Schema+"/data/") || slices.Contains([]string{despatch.KindDataToken, despatch.KindKeptStorage, despatch.KindChecksums, despatch.KindListing, despatch.KindChanges, despatch.KindAlias, despatch.KindLive, despatch.KindLogin, despatch.KindSIF, despatch.KindPorts, despatch.KindPorts + LocatedAt + despatch.KindNotebook}, kind)
}

// releasing is how long it takes to see that work has stopped, to list its files
// and to clear up; the work of an overrun session ends within it.
const releasing = 5 * scheduling.Second
