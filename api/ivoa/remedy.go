package ivoa

import (
	"maps"
	"time"
)

// A Remedy is advice as data, so that each client can word it in its own way. The sentence that it comes with words it for
// a terminal.
type Remedy struct {
	Kind   string            `json:"kind"`
	Values map[string]string `json:"values,omitempty"`
	// Advice is the part of the sentence that a client may replace by its own words. Without it, the sentence is still whole.
	Advice string `json:"advice,omitempty"`
}

// The kinds of remedy. A client shows the sentence as it is for a kind that it doesn't know.
const (
	RemedyRerun      = "rerun"    // values: job; more is time, memory or storage; runs is "failed" for only those
	RemedyResubmit   = "resubmit" // values: with is image, requirements or modules
	RemedyRelease    = "release"
	RemedyCancel     = "cancel"
	RemedyExtend     = "extend"
	RemedyDownload   = "download"
	RemedyFreeSpace  = "free-space"
	RemedyInspect    = "inspect"     // values: what is logs, explanation, results, queue, budgets or sites
	RemedyForce      = "force"       // values: job needs the files; until is "deleted" if its results do
	RemedyOtherToken = "other-token" // a new login would get a token for the same wrong audience
	RemedyRecursive  = "recursive"   // only the command line names it
)

// NewRemedy takes a template for the advice, and names and values in turn, as NewMessage does.
func NewRemedy(kind, advice string, pairs ...string) Remedy {
	m := NewMessage(time.Time{}, "", "", advice, pairs...)
	return Remedy{Kind: kind, Values: m.Values, Advice: m.Text}
}

// The IVOA's schema gives a message no member for a remedy, so it is among the values.
const (
	valueRemedy = "remedy"
	valueAdvice = "advice"
)

// WithRemedy adds a remedy to the pairs for NewMessage. The advice is a part of the message's template.
func WithRemedy(kind, advice string, pairs ...string) []string {
	return NewRemedy(kind, advice, pairs...).Pairs()
}

// Pairs returns the remedy as pairs for NewMessage, for a message that quotes its sentence. The zero remedy has none.
func (r Remedy) Pairs() (pairs []string) {
	if r.Kind == "" {
		return nil
	}
	for name, value := range r.Values {
		pairs = append(pairs, name, value)
	}
	return append(pairs, valueRemedy, r.Kind, valueAdvice, r.Advice)
}

// Remedy returns the remedy that a message names.
func (m Message) Remedy() (Remedy, bool) {
	r := Remedy{Kind: m.Values[valueRemedy], Values: maps.Clone(m.Values), Advice: m.Values[valueAdvice]}
	delete(r.Values, valueRemedy)
	delete(r.Values, valueAdvice)
	return r, r.Kind != ""
}
