package explain

import (
	"slices"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/federation/text"
	"starling/scheduling"
)

// mostStaged bounds how many data are told of one by one.
const mostStaged = 20

// datum is a piece of data with the actions that have fetched its files.
type datum struct {
	number, files int // files that have begun to come
	here          int // and are here
	began, ended  accounting.Instant
	problem       string
	whole         bool // one action has all its files
}

// prepared says how long each datum took to come, from where, and how fast: one line for each,
// however many files it has.
func (t *teller) prepared(c *Chapter) {
	a := t.attempt(c.Attempt)
	if a == nil {
		return
	}
	var data []*datum
	for _, action := range a.Actions {
		n, staged := stageNumber(action.ID)
		if !staged {
			continue
		}
		i := slices.IndexFunc(data, func(d *datum) bool { return d.number == n })
		if i < 0 {
			i, data = len(data), append(data, &datum{number: n})
		}
		data[i].add(action)
	}
	for i, d := range data {
		if i == mostStaged {
			t.add(c, scheduling.Instant(c.From), kindData, "and more inputs; `starling history` has them all")
			return
		}
		t.staged(c, d)
	}
}

// stageNumber is the place of the datum that an action fetches, from 1. Behind it stands which of
// its files that is, if it has several.
func stageNumber(action string) (n int, is bool) {
	text, is := strings.CutPrefix(action, "stage-")
	if !is {
		return 0, false
	}
	text, _, _ = strings.Cut(text, "-")
	n, err := strconv.Atoi(text)
	return n, err == nil && n > 0
}

func (d *datum) add(a accounting.Action) {
	d.whole = strings.Count(a.ID, "-") == 1
	if a.Started > 0 && (d.began == 0 || a.Started < d.began) {
		d.began = a.Started
	}
	if a.Started > 0 || a.Failed > 0 {
		d.files++
	}
	if a.Failed > 0 && d.problem == "" {
		d.problem = a.Message
		if a.Message == "" {
			d.problem = "it failed"
		}
	}
	if a.Completed > 0 {
		d.here++
		d.ended = max(d.ended, a.Completed)
	}
}

func (t *teller) staged(c *Chapter, d *datum) {
	from, bytes, files := "an unknown place", int64(0), 1
	mounts := 0
	if t.Session != nil && d.number <= len(t.Session.Staging) {
		s := t.Session.Staging[d.number-1]
		switch {
		case s.Source != "":
			from = s.Source
		case len(s.Files) > 1:
			from = "several places"
		}
		bytes, files, mounts = s.Bytes, max(len(s.Files), s.Count, 1), s.Mounts
	}
	name, pairs := "input {number}", []string{"number", count(d.number), "source", from}
	if d.number <= len(t.Inputs) && t.Inputs[d.number-1] != "" {
		name, pairs = "{name}", append(pairs, "name", t.Inputs[d.number-1])
	}
	if files = max(files, d.files); files > 1 {
		name, pairs = name+" ({files} files)", append(pairs, "files", count(files))
	}
	at := scheduling.Instant(d.began)
	switch {
	case d.problem != "":
		t.add(c, at, kindData, "couldn't copy "+name+" from {source}: {problem}", append(pairs, "problem", d.problem)...)
	case d.here == 0 || d.began == 0:
		t.add(c, at, kindData, name+" from {source} isn't here yet", pairs...)
	case mounts > 0 && mounts == files:
		t.add(c, at, kindData, name+" from {source} is read in place", pairs...)
	case d.here < files && !d.whole:
		t.add(c, at, kindData, "copying "+name+" from {source}: {here} have arrived", append(pairs, "here", count(d.here))...)
	default:
		took := seconds(scheduling.Span(d.ended - d.began))
		template := "copied " + name + " from {source} in {time}"
		pairs = append(pairs, "time", span(took))
		if bytes > 0 {
			template += ": {amount}"
			pairs = append(pairs, "amount", text.Bytes(float64(bytes)), "bytes", strconv.FormatInt(bytes, 10))
		}
		if bytes > 0 && took > 0 {
			template += ", {rate}/s"
			pairs = append(pairs, "rate", text.Bytes(float64(bytes)/took))
		}
		t.add(c, at, kindData, template, pairs...)
	}
}

// released says what was kept.
func (t *teller) released(c *Chapter) {
	a := t.attempt(c.Attempt)
	if a == nil || len(a.Files) == 0 {
		return
	}
	bytes := 0.0
	for _, f := range a.Files {
		bytes += float64(f.Bytes)
	}
	t.add(c, scheduling.Instant(c.From), kindEvent, "files kept: {count} ({amount})", "count", count(len(a.Files)+a.Omitted), "amount", text.Bytes(bytes))
}

// account says what each attempt was charged, at the end.
func (t *teller) account() {
	if len(t.out.Chapters) == 0 {
		return
	}
	c := &t.out.Chapters[len(t.out.Chapters)-1]
	for _, a := range t.Attempts {
		for _, q := range a.Billed() {
			if q.Name != accounting.Monetary {
				continue
			}
			template, pairs := "attempt {attempt} is charged {amount} {unit}", []string{"attempt", count(a.Attempt), "amount", string(q.Amount.Format(q.Unit)), "unit", string(q.Unit)}
			for _, e := range a.Estimate {
				if e.Name == q.Name && e.Unit == q.Unit {
					template, pairs = template+"; {held} {unit} had been held", append(pairs, "held", string(e.Amount.Format(e.Unit)))
				}
			}
			t.add(c, ended(a), kindAccount, template, pairs...)
		}
	}
}
