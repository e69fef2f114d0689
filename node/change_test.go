package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/api/wire"
)

func (w *world) change(s *ivoa.Session, value string) error {
	update := &ivoa.StringValueUpdate{Target: ivoa.Target{Kind: ivoa.KindStringValueUpdate, Path: wire.PathChange}, Value: value}
	_, err := w.Sessions.Update(w.t.Context(), alice, id(w.t, s), update, "")
	return err
}

// Promises 9 and 11.
func TestAChangeThatCannotBeHonouredIsRefusedWithItsReason(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		for value, why := range map[string]string{
			`{"cores": {"min": 99, "max": 99}}`:              "this site has 8",
			`{"cores": {"min": 2, "max": 2}, "gpus": "one"}`: "must be JSON with cores",
			`{}`: "must be JSON with cores",
		} {
			assert.ErrorContains(t, w.change(s, value), why, value)
		}
		assert.EqualValues(t, 1, w.takeWork().Resources.Cores)
	})
}
