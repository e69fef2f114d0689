package offers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/node/broker/space"
	"starling/node/store"
)

func TestAWarningOfRoomSaysWhatTakesIt(t *testing.T) {
	outlook := space.Outlook{Partial: true, Promise: 5 << 30, Share: 50 << 30}
	said := func(need space.Need) string {
		template, pairs := lackOfRoom(need, outlook)
		return ivoa.NewMessage(time.Time{}, ivoa.LevelWarn, ivoa.MessageRoom, template, append(pairs, "site", "uksrc")...).Text
	}
	assert.Equal(t, "uksrc may lack room for the job's 94 GiB of inputs: it guarantees 5 GiB, and you have 50 GiB left there; choose another site with --site",
		said(space.Need{Booked: 95, Room: store.Room{Unasked: 1, Inputs: 94}}))
	assert.Contains(t, said(space.Need{Booked: 154, Room: store.Room{Inputs: 94}}), "than the job requests (60 GiB of --storage)")
}
