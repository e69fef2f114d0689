// Package submit holds the options with which a job is submitted, and their form as HTTP headers.
//
// Clients and nodes share one value, [Options]. It is stored whole with the job, and passed whole to peers, runs, steps,
// reruns and moves. Code that must change an option copies the value and names that field.
package submit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Options say how the broker treats a request. The zero value of each field is its default.
//
// They are stored under these JSON names, beside the other fields of a session. Every site can read them in the record, so
// they hold no secrets: the addresses of notifications stay in the request's document. The proposal that pays is a right
// that each site checks, and travels with identity.Caller.
type Options struct {
	// Placement is the policy by which offers are ranked. The default is the node's.
	Placement string `json:"placement,omitzero"`
	// Sites are those that may run the job, and its runs or steps. The default is all.
	Sites    []identity.NodeName `json:"sites,omitempty"`
	Priority scheduling.Priority `json:"priority,omitzero"`
	// NoRestart says that the program must not be started twice.
	NoRestart bool `json:"noRestart,omitzero"`
	// Requeue lets the job go on from its checkpoint after the time limit. NoRestart wins over it.
	Requeue bool `json:"requeue,omitzero"`
	// RetryWithMore is how often a job that runs out of memory or time is tried again with twice as much. NoRestart wins over it.
	RetryWithMore int `json:"retryWithMore,omitzero"`
	// Retries is how often a program that fails is run again. RetryOn are the exit statuses for which that holds; none: all.
	// NoRestart wins over them.
	Retries int     `json:"retries,omitzero"`
	RetryOn []int64 `json:"retryOn,omitempty"`
	// Shared lets the members of the paying proposal read the job.
	Shared bool `json:"shared,omitzero"`
	// Crate adds the metadata of an RO-Crate to each directory of results that the job sends.
	Crate bool `json:"crate,omitzero"`
}

// The headers of the options.
const (
	PlacementHeader = "Starling-Placement"
	SiteHeader      = "Starling-Site"
	PriorityHeader  = "Starling-Priority"
	RestartHeader   = "Starling-Restart"
	RequeueHeader   = "Starling-Requeue"
	RetryHeader     = "Starling-Retry-With-More"
	RetriesHeader   = "Starling-Retries"
	RetryOnHeader   = "Starling-Retry-On"
	ShareHeader     = "Starling-Share"
	CrateHeader     = "Starling-Crate"
)

// EstimateHeader asks only for starts and prices, so that no site holds anything. It is no option: no job comes of it.
const EstimateHeader = "Starling-Estimate"

// option describes one field of Options.
type option struct {
	flag, header string
	// member is the field's name in JSON.
	member string
	// on is the header's value for a switch that is set. Other options have none.
	on string
	// feature is what all nodes must have, or a rollback, a takeover or a rerun would drop the option.
	feature feature.Feature
	// format returns the value of the header, or "" for the default. parse is its inverse, and checks the value.
	format func(o Options) string
	parse  func(o *Options, text string) error
	// shownBy reports whether an offer confirms the option, which is set. A node that is too old for an option ignores
	// its header. If shownBy is nil, that node's offers are taken all the same.
	shownBy func(o Options, offer *ivoa.Session) bool
}

// table has a row for each field of Options.
func table() []option {
	return []option{{
		flag: "--placement", header: PlacementHeader, member: "placement", feature: feature.Always,
		format: func(o Options) string { return o.Placement },
		parse:  func(o *Options, text string) (err error) { o.Placement, err = parsePlacement(text); return err },
	}, {
		flag: "--site", header: SiteHeader, member: "sites", feature: feature.Always,
		format: func(o Options) string { return formatSites(o.Sites) },
		parse:  func(o *Options, text string) (err error) { o.Sites, err = ParseSites(text); return err },
	}, {
		flag: "--priority", header: PriorityHeader, member: "priority", feature: feature.Always,
		format: func(o Options) string { return string(o.Priority) },
		parse: func(o *Options, text string) (err error) {
			o.Priority, err = scheduling.ParsePriority(text)
			return err
		},
		shownBy: func(o Options, offer *ivoa.Session) bool { return offer.Priority == string(o.Priority) },
	}, {
		flag: "--no-restart", header: RestartHeader, member: "noRestart", on: "no", feature: feature.Always,
		format: func(o Options) string { return formatSwitch(o.NoRestart, "no") },
		parse: func(o *Options, text string) (err error) {
			o.NoRestart, err = parseSwitch(text, "no", "yes")
			return err
		},
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.NoRestart },
	}, {
		flag: "--requeue", header: RequeueHeader, member: "requeue", on: "yes", feature: feature.Requeue,
		format: func(o Options) string { return formatSwitch(o.Requeue, "yes") },
		parse: func(o *Options, text string) (err error) {
			o.Requeue, err = parseSwitch(text, "yes", "no")
			return err
		},
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.Requeue },
	}, {
		flag: "--retry-with-more", header: RetryHeader, member: "retryWithMore", feature: feature.RetryWithMore,
		format:  func(o Options) string { return formatSwitch(o.RetryWithMore != 0, strconv.Itoa(o.RetryWithMore)) },
		parse:   func(o *Options, text string) (err error) { o.RetryWithMore, err = parseRetries(text); return err },
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.RetryWithMore > 0 },
	}, {
		flag: "--retries", header: RetriesHeader, member: "retries", feature: feature.Retries,
		format:  func(o Options) string { return formatSwitch(o.Retries != 0, strconv.Itoa(o.Retries)) },
		parse:   func(o *Options, text string) (err error) { o.Retries, err = parseRetries(text); return err },
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.Retries > 0 },
	}, {
		flag: "--retry-on", header: RetryOnHeader, member: "retryOn", feature: feature.Retries,
		format:  func(o Options) string { return FormatStatuses(o.RetryOn) },
		parse:   parseRetryOn,
		shownBy: func(_ Options, offer *ivoa.Session) bool { return len(offer.RetryOn) > 0 },
	}, {
		flag: "--share", header: ShareHeader, member: "shared", on: "proposal", feature: feature.Always,
		format: func(o Options) string { return formatSwitch(o.Shared, "proposal") },
		parse: func(o *Options, text string) (err error) {
			o.Shared, err = parseSwitch(text, "proposal", "none")
			return err
		},
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.SharedWith != "" },
	}, {
		flag: "--crate", header: CrateHeader, member: "crate", on: "yes", feature: feature.Crate,
		format: func(o Options) string { return formatSwitch(o.Crate, "yes") },
		parse: func(o *Options, text string) (err error) {
			o.Crate, err = parseSwitch(text, "yes", "no")
			return err
		},
		shownBy: func(_ Options, offer *ivoa.Session) bool { return offer.Crate },
	}}
}

// Bounds of what a request can name.
const (
	maxSites = 256
	maxName  = 100 // bytes
)

// maxRetries lets a job grow a thousandfold, or outlast 40 minutes in which its program fails.
const maxRetries = 10

func parseRetries(text string) (int, error) {
	n, err := strconv.Atoi(cmp.Or(text, "0"))
	if err != nil || n < 0 || n > maxRetries {
		return 0, fmt.Errorf("want a number of retries from 0 to %d", maxRetries)
	}
	return n, nil
}

// parseRetryOn reads exit statuses, separated by commas. It comes after Retries in the table.
func parseRetryOn(o *Options, text string) error {
	if strings.TrimSpace(text) == "" {
		return nil
	}
	for word := range strings.SplitSeq(text, ",") {
		status, err := strconv.ParseInt(strings.TrimSpace(word), 10, 64)
		if err != nil || status < 1 || status > 255 {
			return errors.New("want exit statuses from 1 to 255, separated by commas")
		}
		if !slices.Contains(o.RetryOn, status) {
			o.RetryOn = append(o.RetryOn, status)
		}
	}
	if o.Retries == 0 {
		return errors.New("it needs the number of retries: add --retries 3")
	}
	return nil
}

// FormatStatuses writes exit statuses as --retry-on takes them.
func FormatStatuses(statuses []int64) string {
	words := make([]string, len(statuses))
	for i, status := range statuses {
		words[i] = strconv.FormatInt(status, 10)
	}
	return strings.Join(words, ",")
}

func parsePlacement(text string) (string, error) {
	if len(text) > maxName {
		return "", errors.New("want the name of one policy")
	}
	_, err := placement.ByName(text)
	return text, err
}

// ParseSites reads the names of sites, separated by commas.
func ParseSites(text string) (sites []identity.NodeName, err error) {
	for name := range strings.SplitSeq(text, ",") {
		site := identity.NodeName(strings.TrimSpace(name))
		if site == "" || len(site) > maxName || len(sites) == maxSites {
			return nil, errors.New("want the names of sites, separated by commas")
		}
		if !slices.Contains(sites, site) {
			sites = append(sites, site)
		}
	}
	return sites, nil
}

func formatSites(sites []identity.NodeName) string {
	names := make([]string, len(sites))
	for i, site := range sites {
		names[i] = string(site)
	}
	return strings.Join(names, ",")
}

// parseSwitch reads a boolean option, given its words for true and false.
func parseSwitch(text, on, off string) (bool, error) {
	if text = strings.ToLower(text); text != on && text != off && text != "" {
		return false, fmt.Errorf("want %s or %s", off, on)
	}
	return text == on, nil
}

func formatSwitch(set bool, on string) string {
	if set {
		return on
	}
	return ""
}
