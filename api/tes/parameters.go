package tes

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/scheduling"
)

// Parameters are the keys of backend_parameters that this service takes, for what the
// standard has no words for.
var Parameters = []string{"duration", "fewer_cores", "latest_start", "leave_above", "mount", "policy", "priority", "proposal", "restart", "site", "writable_inputs"}

// wishes are what a task asks for beyond the standard.
type wishes struct {
	options    submit.Options // they win over the headers of the request
	proposal   string         // that pays
	duration   time.Duration  // the longest that it may run; 0: the site's default
	latest     time.Time      // when it must have begun; zero: any time
	leaveAbove int64          // bytes; see ivoa.Task
	noMount    bool           // directories of stores are inputs like any other
	readOnly   bool           // inputs that lie at the sites aren't changed
	fewerCores bool           // its engine asks for fewer cores if it is refused
	unknown    []string       // keys that nothing is made of
}

// wishes reads what a task asks for, and leaves the keys that aren't known out of it, as
// the standard has it.
func (t *Task) wishes(now time.Time) (w wishes, err error) {
	r := t.Resources
	if r == nil {
		return w, nil
	}
	for _, zone := range r.Zones {
		w.options.Sites = append(w.options.Sites, identity.NodeName(zone))
	}
	for _, key := range slices.Sorted(maps.Keys(r.BackendParameters)) {
		value, field := r.BackendParameters[key], "/resources/backend_parameters/"+key
		var wrong string
		switch strings.ToLower(strings.ReplaceAll(key, "_", "")) {
		case "site":
			if w.options.Sites, err = submit.ParseSites(value); err != nil {
				wrong = err.Error()
			}
		case "priority":
			if w.options.Priority, err = scheduling.ParsePriority(value); err != nil {
				wrong = err.Error()
			}
		case "restart":
			w.options.NoRestart, wrong = parseNo(value)
		case "mount":
			w.noMount, wrong = parseNo(value)
		case "writableinputs":
			w.readOnly, wrong = parseNo(value)
		case "fewercores":
			_, wrong = parseNo(value)
			w.fewerCores = strings.EqualFold(value, "yes")
		case "leaveabove":
			if w.leaveAbove, err = strconv.ParseInt(value, 10, 64); err != nil || w.leaveAbove <= 0 {
				wrong = "want a number of bytes, as 16777216"
			}
		case "policy":
			w.options.Placement = value
		case "proposal":
			w.proposal = value
		case "duration":
			if w.duration, err = parseDuration(value); err != nil || w.duration <= 0 {
				wrong = "want how long it may run, as 90m or PT1H30M"
			}
		case "lateststart":
			if w.latest, wrong = parseInstant(value, now); w.latest.Before(now) && wrong == "" {
				wrong = "this time is over"
			}
		default:
			if r.BackendParametersStrict {
				return w, web.Invalid(field, "this service doesn't know it; it knows "+strings.Join(Parameters, ", "))
			}
			w.unknown = append(w.unknown, key)
			delete(r.BackendParameters, key)
		}
		if wrong != "" {
			return w, web.Invalid(field, wrong)
		}
	}
	return w, nil
}

// parseNo reads yes or no.
func parseNo(text string) (no bool, wrong string) {
	if no = strings.EqualFold(text, "no"); !no && !strings.EqualFold(text, "yes") {
		return false, "want yes or no"
	}
	return no, ""
}

func parseDuration(text string) (time.Duration, error) {
	if strings.HasPrefix(strings.ToUpper(text), "P") {
		return ivoa.ParseDuration(strings.ToUpper(text))
	}
	return time.ParseDuration(text)
}

// parseInstant reads a time, or how long it is until then.
func parseInstant(text string, now time.Time) (at time.Time, wrong string) {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, ""
	}
	if in, err := parseDuration(text); err == nil {
		return now.Add(in), ""
	}
	return at, "want a time, as 2026-12-24T18:00:00Z, or a time from now, as 2h"
}

// warn says at a task which of its wishes have no effect.
func (w wishes) warn(program *ivoa.Component, now time.Time) {
	for _, key := range w.unknown {
		program.AddMessages(ivoa.NewMessage(now, ivoa.LevelWarn, ivoa.MessageInvalidValue,
			"the backend parameter {key} is not known here and has no effect", "key", key))
	}
}

// schedule is when a task may run, and for how long; nil: the site's defaults.
func (w wishes) schedule(now time.Time) *ivoa.RequestSchedule {
	asked := ivoa.RequestedSchedule{}
	if w.duration > 0 {
		asked.Duration = ivoa.FormatDuration(w.duration)
	}
	if !w.latest.IsZero() {
		asked.Start = ivoa.FormatInterval(ivoa.Interval{Start: now, End: w.latest})
	}
	if asked == (ivoa.RequestedSchedule{}) {
		return nil
	}
	return &ivoa.RequestSchedule{Requested: &asked}
}
