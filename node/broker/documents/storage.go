package documents

import (
	"starling/api/ivoa"
	"starling/node/store"
)

// fillStorage gives each storage resource its definite size, its phase and its
// schedule. Storage that is kept is AVAILABLE after the session's end, and
// COMPLETED when it has been released.
func fillStorage(view *ivoa.Session, s *store.Session) {
	next := 0
	for _, c := range view.Storage {
		c, ok := c.(*ivoa.SimpleStorageResource)
		if !ok || next == len(s.Storage) {
			continue
		}
		st := s.Storage[next]
		next++
		c.Size = ivoa.Exactly(st.Size)
		c.Schedule = schedule(s)
		begin := s.Plan.RunStart()
		release := max(st.Lasts(begin.Add(s.Plan.Duration)), begin.Add(s.Plan.Duration))
		c.Schedule.Available.Duration = store.Duration(release.Sub(begin))
		if st.Until > 0 {
			release = st.Until
			c.Phase = ivoa.LifecycleAvailable
			if st.Released {
				c.Phase = ivoa.LifecycleCompleted
			}
		}
		c.Schedule.Releasing.Start = ivoa.FormatInstant(release.Time())
	}
}
