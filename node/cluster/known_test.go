package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAMemberThatHasBeenDownForDaysIsStillKnownAsUnreachable(t *testing.T) {
	t.Parallel()
	a := newSite(t, "a").up()
	b := newSite(t, "b", a).up()
	a.eventually("b to be alive", func() bool { return a.known("b").Alive })
	b.down()
	a.down()

	a.now = func() time.Time { return time.Now().Add(7 * 24 * time.Hour) }
	known := a.up().known("b")
	assert.EqualValues(t, "b", known.Node)
	assert.False(t, known.Alive)
	assert.NotZero(t, known.Since)
}
