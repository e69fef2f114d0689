package scheduling

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestADueJobKeepsItsTurnInAnotherClass(t *testing.T) {
	s := NewSite()
	s.Add(PoolID{}, idle(t, 4, 0))
	for _, j := range []*Job{{ID: EntryID{1}, Class: "small"}, {ID: EntryID{2}, Class: "large"}} {
		j.Stage, j.Account = Booked, s.Account("alice")
		s.Put(j, 0)
		s.MarkDue(j.ID, 0)
	}
	changed := *s.Job(EntryID{1})
	changed.Class = "large"
	s.Put(&changed, 0)

	booked := s.Pool(PoolID{}).Booked
	assert.Equal(t, 2, booked.Due)
	assert.Len(t, booked.Classes, 1)
	assert.Equal(t, &changed, booked.Classes["large"].due.Front().Value.(*Member).Job)
}
