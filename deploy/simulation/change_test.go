package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// bookings says where each start of a program was, and with how many cores, and GiB of memory and of storage.
func (f *federation) bookings(tag string) (all []string) {
	for _, s := range f.startsWhere(func(s start) bool { return s.tag == tag }) {
		all = append(all, fmt.Sprintf("%s %d/%d/%d", s.site, s.cores, s.booked.Memory, s.booked.Storage))
	}
	return all
}

func TestARerunTakesAnotherSizeTimeAndSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site a --for 10s --array 1-2 -e SLURM_CPUS_PER_TASK=1 -e SLURM_MEM_PER_NODE=1024 -- sim fit 1m")
		f.a.await(alice, id, "FAILED")
		assert.Contains(t, f.c.try(alice, "rerun %s --site nowhere", id).err, "no site is called nowhere")
		assert.Equal(t, 2, f.c.try(alice, "rerun %s --memory much", id).status)
		f.c.do(alice, "rerun %s --failed --cores 2 --memory 2 --storage 3 --for 2m --site b", id)
		assert.Equal(t, []string{"a 1/1/1", "a 1/1/1", "b 2/2/3", "b 2/2/3"}, f.bookings("fit"))
		again := f.startsWhere(func(s start) bool { return s.site == "b" })[0]
		assert.Subset(t, again.env, map[string]string{"SLURM_CPUS_PER_TASK": "2", "SLURM_MEM_PER_NODE": "2048"})
	})
}

func TestAJobThatWaitsCanBeChanged(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.c.submit(alice, "--site c -- sim first 1m")
		f.a.occupy(30 * time.Minute)
		jobs := map[string]string{}
		for tag, flags := range map[string]string{"queued": "", "held": "", "after": "--after " + first, "array": "--array 1-3%2"} {
			jobs[tag] = f.a.submit(alice, "--site a --for 5s %s -- sim %s 20s", flags, tag)
		}
		follower := f.c.submit(alice, "--site c --after %s -- sim follower 1s", jobs["queued"])
		f.c.do(alice, "hold %s", jobs["held"])
		for _, id := range jobs {
			assert.Contains(t, f.c.try(alice, "change %s --cores 99 --site b", id).err, "no site would")
			assert.Contains(t, f.c.try(operator, "change %s --cores 2", id).err, "only its owner")
			f.c.do(alice, "change %s --cores 2 --storage 3 --for 1m", id)
			f.c.do(alice, "change %s --memory 2 --site b", id)
		}
		f.c.await(alice, follower, "COMPLETED")
		assert.Empty(t, f.bookings("held"))
		f.c.do(alice, "release %s", jobs["held"])
		for tag, id := range jobs {
			f.c.await(alice, id, "COMPLETED")
			assert.Equal(t, []string{"b 2/2/3"}, slices.Compact(f.bookings(tag)), tag)
		}
		assert.Contains(t, f.a.do(alice, "explain %s", jobs["queued"]), "changed")
		f.a.do(alice, "rerun %s", jobs["queued"])
		assert.Equal(t, []string{"b 2/2/3", "b 2/2/3"}, f.bookings("queued"))
	})
}

func TestAChangeOutlivesItsSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(10 * time.Minute)
		id := f.a.submit(alice, "--site a --data %s -- sim fit 5s", f.file("table", "M31"))
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "change %s --memory 2 --site a,b", id)
		time.Sleep(20 * time.Second)
		f.a.kill()
		time.Sleep(2 * takeover)
		f.c.do(alice, "release %s", id)
		f.c.await(alice, id, "COMPLETED")
		assert.Equal(t, []string{"b 1/2/2"}, f.bookings("fit"))
	})
}
