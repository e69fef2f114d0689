package sessions

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/node/verdict"
)

// facts are what people want to know of a session, gathered from where the
// schema has them.
type facts struct {
	*ivoa.Session
	site   string // which site made the offer
	why    string // why it ranks where it does
	start  time.Time
	length time.Duration
	cores  string
	memory string
	gpus   string
	// attributes are what else its machine has, each as "instrument IO:O".
	attributes []string
	// simulated says that nothing really runs.
	simulated bool
}

// simulated stands behind the site of a session that is simulated.
const simulated = " (simulated)"

// messageQueued is the kind of the message that says why a session waits in the queue of a
// site's batch system.
const messageQueued = "urn:starling:message:queued"

func factsOf(s *ivoa.Session) facts {
	f := facts{Session: s}
	f.read(s.Meta)
	if f.simulated {
		f.site += simulated
	}
	f.plan(s.Schedule)
	if c, ok := s.Compute.(*ivoa.SimpleComputeResource); ok {
		f.cores = rangeText(c.Cores, "")
		f.memory = rangeText(c.Memory, " GiB")
		f.extras(c.Extras)
		if c.Machines > 1 {
			f.cores, f.memory = fmt.Sprintf("%d×%s", c.Machines, f.cores), fmt.Sprintf("%d×%s", c.Machines, f.memory)
		}
		if s.Schedule == nil {
			f.plan(c.Schedule)
		}
	}
	return f
}

// extras reads what the session has beside cores and memory.
func (f *facts) extras(extras []ivoa.Extra) {
	for _, extra := range extras {
		switch e := extra.(type) {
		case *ivoa.GPUs:
			f.gpus = strings.TrimSpace(rangeText(e.Count, "") + " " + e.Model)
		case *ivoa.Attribute:
			f.attributes = append(f.attributes, e.Name+" "+e.Value)
		}
	}
}

// read finds the message in which the broker says who offers this, and why.
func (f *facts) read(meta *ivoa.Metadata) {
	if meta == nil {
		return
	}
	for _, m := range meta.Messages {
		site := m.Values["site"]
		if m.Kind == ivoa.MessageSimulated {
			f.simulated = true
		}
		if m.Values["sooner"] != "" && f.site != "" {
			f.why += "; " + strings.TrimPrefix(m.Text, site+": ")
		}
		if site == "" || f.site != "" {
			continue
		}
		f.site = site
		f.why = strings.TrimPrefix(m.Text, site+": ")
		if gpus := m.Values["gpus"]; gpus != "0" {
			f.gpus = gpus
		}
	}
}

// plan reads from when and for how long a session has its resources.
func (f *facts) plan(schedule *ivoa.Schedule) {
	if schedule == nil || schedule.Available == nil {
		return
	}
	if span, err := ivoa.ParseInterval(schedule.Available.Start); err == nil {
		f.start = span.Start
	}
	if d, err := ivoa.ParseDuration(schedule.Available.Duration); err == nil {
		f.length = d
	}
}

// startKind is "reserved" or "estimated"; "" if it has begun, or its node doesn't say.
func (f *facts) startKind() string {
	if f.Waiting == nil {
		return ""
	}
	return f.Waiting.Start
}

// startNote says in brackets how sure a start is that lies ahead, and how many jobs go first.
func startNote(w *ivoa.Waiting, start, now time.Time) string {
	switch {
	case w == nil, w.Ahead == nil && !start.After(now.Add(time.Second)):
		return ""
	case w.Ahead != nil && *w.Ahead > 0:
		return " (" + w.Start + ", " + display.Many(int(*w.Ahead), "job") + " ahead)"
	}
	return " (" + w.Start + ")"
}

func isDeferred(w *ivoa.Waiting) bool { return w != nil && w.Reason == ivoa.ReasonDependency }

// awaited completes "it starts when" for a job that has no site yet.
func awaited(s *ivoa.Session) string {
	switch {
	case s.Waiting != nil && s.Waiting.Verdict != nil:
		return verdict.Cause(s.Waiting.Verdict.Cause).Ends()
	case len(client.Predecessors(s)) > 0:
		return "the jobs before it have ended"
	}
	return "a site takes it"
}

func isHeld(w *ivoa.Waiting) bool { return w != nil && w.Reason == ivoa.ReasonHeld }

func isParked(w *ivoa.Waiting) bool { return w != nil && w.Reason == ivoa.ReasonNoExecutor }

func rangeText(r *ivoa.Range, unit string) string {
	switch {
	case r == nil || r.Min == nil && r.Max == nil:
		return ""
	case r.Max == nil:
		return strconv.FormatInt(*r.Min, 10) + "+" + unit
	case r.Min == nil || *r.Min == *r.Max:
		return strconv.FormatInt(*r.Max, 10) + unit
	}
	return strconv.FormatInt(*r.Min, 10) + "–" + strconv.FormatInt(*r.Max, 10) + unit
}

// cost says one type of cost, "" where it isn't known. The schema has no slot
// for units: where the description is a word, it is taken for one.
func (f *facts) cost(costType string) string {
	for _, item := range f.Costs {
		c, ok := item.(*ivoa.FloatCost)
		if !ok || c.Type != costType || c.Max == nil && c.Min == nil {
			continue
		}
		value := c.Max
		if value == nil {
			value = c.Min
		}
		text := display.Amount(*value)
		if c.Description != "" && !strings.ContainsAny(c.Description, " \t\n") {
			text += " " + c.Description
		}
		return text
	}
	return ""
}

// printMessages writes what a broker has to say, one line a message.
func printMessages(a *cli.App, messages []ivoa.Message) {
	shortages := map[string]bool{} // every site has the same limits, and says the same of them
	for _, m := range messages {
		if m.Values["kind"] == ivoa.MessageFunds && m.Values["more"] == "" {
			if shortages[m.Values["reason"]] {
				continue
			}
			shortages[m.Values["reason"]] = true
		}
		if m.Kind == ivoa.MessageFunds {
			shortages[m.Text] = true
		}
		mark := "  "
		switch m.Level {
		case ivoa.LevelWarn:
			mark = "! "
		case ivoa.LevelError:
			mark = "✗ "
		case ivoa.LevelDebug:
			continue
		}
		text := display.Clean(display.Local(cmp.Or(m.Text, m.Template, m.Kind), a.Now()))
		for i, line := range display.Wrap(text, a.ErrWidth-len("! ")) {
			if i > 0 {
				mark = "  "
			}
			cli.Say(a.Err, "%s%s", mark, line)
		}
	}
}

// warnings leaves out what is only said for information.
func warnings(messages []ivoa.Message) []ivoa.Message {
	return slices.DeleteFunc(slices.Clone(messages), func(m ivoa.Message) bool {
		return m.Level != ivoa.LevelWarn && m.Level != ivoa.LevelError
	})
}

func messagesOf(c *ivoa.Component) []ivoa.Message {
	if c.Meta == nil {
		return nil
	}
	return c.Meta.Messages
}
