package explain

import (
	"cmp"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/store"
)

// An array that hasn't started waits for whatever its first run waits for.

// findFirstRun gathers what this node knows of that run.
func (svc *Service) findFirstRun(m *Material, runs []store.Run) {
	if m.Session.Phase != ivoa.SessionWaiting || len(runs) == 0 {
		return
	}
	first := slices.MinFunc(runs, func(a, b store.Run) int { return cmp.Or(cmp.Compare(a.Made, b.Made), cmp.Compare(a.Name, b.Name)) })
	m.FirstRun, m.FirstIndex = &Material{Now: m.Now, Node: m.Node, ID: first.ID}, first.Name
	_ = svc.Store.View(func(tx *store.Tx) error { // without it, the explanation refers to the run's own
		run, err := tx.Session(first.ID)
		if err == nil && run.In(store.Waiting) && !run.Custody.Gone {
			m.FirstRun.Session = run
		}
		return err
	})
	if m.FirstRun.Session != nil {
		m.FirstRun.Session = svc.sessions.Current(m.FirstRun.Session)
		m.FirstRun.Present = svc.present(m.FirstRun.Session)
	}
}

// whyFirstRunWaits is whyWaits for such an array.
func (t *teller) whyFirstRunWaits() (finding, advice string) {
	run := strings.TrimSuffix(t.ID.String()+"_"+t.FirstIndex, "_")
	if t.FirstRun.Session == nil {
		if t.FirstIndex == "" {
			run = t.FirstRun.ID.String()
		}
		return "The array's first run waits at its site", t.advise(ivoa.RemedyInspect, "`starling explain {job}` says why.", "what", "explanation", "job", run)
	}
	if !t.FirstRun.Session.Held { // a change is made to the whole array
		run = t.ID.String()
	}
	ofRun := &teller{Material: *t.FirstRun, out: new(Explanation)}
	finding, advice = ofRun.whyWaits(run)
	t.remedies = append(t.remedies, ofRun.remedies...)
	return strings.Replace(finding, "The job", "The array's first run", 1), advice
}
