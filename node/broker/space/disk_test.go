package space

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/node/site"
	"starling/node/store"
)

const gib = 1 << 30

// disks are the node's directory for results that are sent, and an area that programs write into.
func disks() []site.Disk { return []site.Disk{site.Sent, "area"} }

func emptyDisk(bytes int64) *disk { return &disk{left: bytes, users: map[string]use{}} }

// start promises a job its room, if it fits.
func (d *disk) start(name site.Disk, n Need) bool {
	o := d.outlook(name, n, d.left+d.all.kept)
	if o.Fits() {
		d.add(n.User, use{promised: o.Promise})
	}
	return o.Fits()
}

func byDefault(user string) Need { return Need{User: user, Booked: 1, Room: store.Room{Unasked: 1}} }

func TestOneUserFillsTenThousandCoresWithTheDefaultStorage(t *testing.T) {
	for _, name := range disks() {
		d := emptyDisk(100 * gib)
		for job := range 10_000 {
			require.True(t, d.start(name, byDefault("alice")), "job %d on %s", job, name)
		}
	}
}

func TestAFullShareStopsOnlyItsOwner(t *testing.T) {
	for _, name := range disks() {
		d := emptyDisk(4 * gib)
		d.add("alice", use{kept: 96 * gib})
		assert.True(t, d.outlook(name, byDefault("alice"), 100*gib).Full, name)
		assert.True(t, d.start(name, byDefault("bob")), name)
		assert.True(t, d.start(name, Need{User: "bob", Booked: 2}), name)
	}
}

// Whatever jobs start, a disk promises no more than it has, and all that was asked for unless the job is told otherwise.
func TestRoomThatWasAskedForIsAPromise(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d, name := emptyDisk(rapid.Int64Range(gib, 200*gib).Draw(t, "free")), rapid.SampledFrom(disks()).Draw(t, "disk")
		for range 50 {
			n := Need{User: rapid.SampledFrom([]string{"alice", "bob"}).Draw(t, "user"), Booked: rapid.Int64Range(1, 60).Draw(t, "booked")}
			n.Unasked = rapid.Int64Range(0, 1).Draw(t, "unasked")
			o := d.outlook(name, n, d.left)
			if d.start(name, n) && !o.Partial {
				require.GreaterOrEqual(t, o.Promise, (n.Booked-n.Unasked)*gib)
			}
			require.LessOrEqual(t, d.all.promised, d.left)
		}
	})
}
