package shortlist

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Cause says in one word why a node is not asked.
type Cause string

// The causes.
const (
	Gone         Cause = "gone"          // it is dead, or has left
	Unheard      Cause = "unheard"       // nothing is known of it yet
	Outdated     Cause = "outdated"      // what is known is too old
	Closed       Cause = "closed"        // it takes no work at present
	TooLarge     Cause = "too-large"     // more than its largest pool has
	WrongKind    Cause = "wrong-kind"    // it doesn't run such a thing
	Simulates    Cause = "simulates"     // it only simulates such a thing, and others run it
	WrongData    Cause = "wrong-data"    // it can't fetch data of some kind
	WrongScheme  Cause = "wrong-scheme"  // it can't fetch from some kind of URL
	WrongMachine Cause = "wrong-machine" // no machine of its has an attribute that is needed
	TooOld       Cause = "too-old"       // its program doesn't know GPUs or attributes
	TooLong      Cause = "too-long"      // it runs nothing for so long
	TooSlow      Cause = "too-slow"      // its cores are slower than is wanted
	TooLate      Cause = "too-late"      // there is room, but later than is wanted
	TooDear      Cause = "too-dear"      // it is expected to cost more than is wanted
	Worse        Cause = "worse"         // those that are asked are expected to offer something better
	NotDrawn     Cause = "not-drawn"     // about as good as those that are asked, which were drawn by lot
)

// Left is a node that is not asked.
type Left struct {
	Node    identity.NodeName
	Cause   Cause
	request *Request
	known   *digest.Known
	// estimate is what is expected of it, and against what of the last of those that are asked; nil where that isn't
	// why.
	estimate, against *placement.Option
}

func (e *estimator) leave(k *digest.Known, cause Cause, o *placement.Option) {
	l := Left{Node: k.Node, Cause: cause, request: &e.Request, known: k}
	if o != nil {
		estimate := *o
		l.estimate = &estimate
	}
	e.left = append(e.left, l)
}

// settleForSimulators keeps the nodes that only simulate such a thing: there are no others.
func (e *estimator) settleForSimulators() {
	left := e.left
	e.left = make([]Left, 0, cap(left))
	for _, l := range left {
		if l.Cause == Simulates {
			e.keep(l.known)
			continue
		}
		e.left = append(e.left, l)
	}
}

// leaveOthers leaves out all that are able but those in some places.
func (e *estimator) leaveOthers(asked []int32, able *field) {
	if len(asked) == len(e.able) {
		return
	}
	last := asked[len(asked)-1]
	for i, k := range e.able {
		if slices.Contains(asked, int32(i)) {
			continue
		}
		l := Left{Node: k.Node, Cause: Worse, request: &e.Request, known: k, estimate: &e.options[i], against: &e.options[last]}
		if able.compare(int32(i), last) <= 0 {
			l.Cause = NotDrawn
		}
		e.left = append(e.left, l)
	}
}

// tryDoubtful asks those that estimates alone speak against, the earliest first, as long as there are too few others.
func (e *estimator) tryDoubtful(asked []Choice) []Choice {
	for len(asked) < e.Ask {
		best := -1
		for i, l := range e.left {
			if (l.Cause == TooLate || l.Cause == TooDear) && (best < 0 || l.estimate.End < e.left[best].estimate.End) {
				best = i
			}
		}
		if best < 0 {
			break
		}
		asked = append(asked, Choice{e.left[best].Node, *e.left[best].estimate})
		e.left = slices.Delete(e.left, best, best+1)
	}
	return asked
}

// Reason says why the node is not asked, in words for who asked.
func (l Left) Reason() scheduling.Reason {
	switch l.Cause {
	case Gone:
		return because("it can't be reached at present")
	case Unheard:
		return because("it hasn't reported its resources yet")
	case Outdated:
		return because("its last report is {age} old", "age", text.Duration(l.known.Age.Round(time.Second)))
	case Closed:
		return because("it takes no work at present")
	case TooLarge:
		return l.tooLarge()
	case WrongKind:
		return because("it doesn't run {program}", "program", inWords(l.request.Kind), "kind", l.request.Kind)
	case Simulates:
		return because("it only simulates {program}, which other sites run", "program", inWords(l.request.Kind), "kind", l.request.Kind)
	case WrongData:
		lacks := missing(l.request.Data, l.known.Slow.Kinds)
		if lacks == despatch.KindPorts {
			return because("it doesn't forward connections to the ports of processes")
		}
		if lacks == despatch.KindGangProcess || lacks == despatch.KindGangContainer {
			return because("it runs no jobs on several machines, or none of this kind")
		}
		if despatch.IsInstallerKind(lacks) {
			return because("it can't install {what}; ask its own node for the reason", "what", despatch.InstalledBy(lacks))
		}
		if lacks == despatch.KindChanges {
			return because("it can't pass on a directory or copy a writable input: --fresh-workdir starts from your own files, and an input without :rw needs no copy")
		}
		if strings.Contains(lacks, "executable") { // of a task's steps, or of their setting
			return because("it doesn't run {program}", "program", inWords(lacks), "kind", lacks)
		}
		if words := inWords(lacks); words != ivoa.ShortKind(lacks) {
			return because("it doesn't support {data}", "data", words, "kind", lacks)
		}
		return because("it can't fetch data of kind {data}", "data", ivoa.ShortKind(lacks), "kind", lacks)
	case WrongScheme:
		return because("it can't fetch data from {scheme} URLs", "scheme", missing(l.request.Schemes, l.known.Slow.Schemes))
	case WrongMachine:
		name := l.request.lacking(l.known.Slow)
		return because("none of its machines has {attribute} {wanted}", "attribute", name, "wanted", strings.ReplaceAll(l.request.Attributes[name], ",", " or "))
	case TooOld:
		return because("its release is too old for requests of GPUs or attributes")
	case TooLong:
		return because("it runs nothing for longer than {limit}", "limit", text.Duration(time.Duration(l.known.Slow.MaxDuration*float64(time.Second))))
	case TooSlow:
		return because("its cores are slower than the request allows")
	case TooLate:
		return l.tooLate()
	case TooDear:
		return l.tooDear()
	case NotDrawn:
		return because("it looks as good as the sites that were asked, which were chosen at random")
	}
	return l.worse()
}

// inWords names a kind of executable or data for users.
func inWords(kind string) string {
	return cmp.Or(map[string]string{
		ivoa.KindProcess:         "programs without an image",
		ivoa.KindDockerContainer: "containers",
		ivoa.KindJupyterNotebook: "notebooks without an image",
		ivoa.KindWorkflow:        "workflows",
		ivoa.KindTask:            "tasks",
		despatch.KindSIF:         "SIF images",
		despatch.KindKeptStorage: "storage that outlives its job",
		despatch.KindLive:        "mounted stores",
		despatch.KindDataToken:   "data that need a token",
		despatch.KindChecksums:   "checksums other than SHA-256",
		despatch.KindListing:     "datasets of that many files",
		despatch.KindAlias:       "scripts that name their directory by its absolute path",
	}[kind], ivoa.ShortKind(kind))
}

func because(template string, pairs ...string) scheduling.Reason {
	r := scheduling.Reason{Template: "not asked: " + template, Values: make(map[string]string, len(pairs)/2)}
	for i := 0; i+1 < len(pairs); i += 2 {
		r.Values[pairs[i]] = pairs[i+1]
	}
	return r
}

func (l Left) tooLarge() scheduling.Reason {
	words := map[string]string{"cores": "cores", "memory": "GiB of memory", "storage": "GiB of storage", "gpus": "GPUs"}
	var parts, pairs []string
	lacks, has := l.request.Demand.Min.Lacking(l.known.Fast.Largest), "it has {there} at most"
	if len(lacks) == 0 {
		var together bool
		if lacks, together = l.known.Slow.Sizes().Lacking(l.request.Demand.Min); together {
			has = "no machine there that meets the other needs has more than {there}"
		} else {
			has = "no machine there has more than {there}"
		}
	}
	for _, lack := range lacks {
		parts = append(parts, "{"+lack.Name+"} "+words[lack.Name]+" are needed, and "+strings.ReplaceAll(has, "{there}", "{"+lack.Name+"There}"))
		pairs = append(pairs, lack.Name, strconv.FormatInt(lack.Needed, 10), lack.Name+"There", strconv.FormatInt(lack.There, 10))
	}
	return because(strings.Join(parts, "; "), pairs...)
}

func (l Left) tooLate() scheduling.Reason {
	if l.estimate.Start >= scheduling.Forever {
		return because("it is not expected to have room within the times that the request allows")
	}
	return because("it is not expected to have room before {start}, and the request wants to start by {latest}",
		"start", l.estimate.Start.String(), "latest", l.request.Demand.Start.Latest.String())
}

func (l Left) tooDear() scheduling.Reason {
	limit := l.request.Constraints.LimitsOn(l.estimate.Quote)[dear(l.request.Constraints, l.estimate.Quote)]
	value := limit
	for _, a := range l.estimate.Quote.Costs {
		if a.Type == limit.Type {
			value = a
		}
	}
	name := limit.Type[strings.LastIndexByte(limit.Type, ':')+1:]
	if limit.Type == ivoa.CostMonetary {
		name = "cost"
	}
	return because("its {type} is expected to be {quoted}, more than {limit}", "type", name,
		"quoted", placement.Amount(value.Value, value.Unit), "limit", placement.Amount(limit.Value, value.Unit))
}

// worse says what is expected of it beside the last of those that were asked.
func (l Left) worse() scheduling.Reason {
	r := because("it is expected to rank below {other} ({policy})", "policy", l.request.Policy.Name(), "other", l.against.Site)
	than := placement.Difference(*l.estimate, *l.against)
	if than.Template != "" {
		r.Template += ": " + than.Template
	}
	maps.Copy(r.Values, than.Values)
	return r
}
