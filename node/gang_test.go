package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/scheduling"
)

func machines(n int32) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		c := r.Compute.(*ivoa.SimpleComputeResource)
		c.Kind, c.Machines = ivoa.KindMachinesCompute, n
	}
}

// rack is a site whose executors have 4 cores each, and can share sessions.
type rack struct {
	*world
	executors []identity.UUID
}

func newRack(t *testing.T, executors int) *rack {
	r := &rack{world: onlyLent(t)}
	for i := range executors {
		r.executors = append(r.executors, r.lend(inNetwork("lab", i)))
	}
	return r
}

func inNetwork(name string, i int) func(*despatch.Registration) {
	return func(r *despatch.Registration) {
		r.Name, r.Instance, r.Protocol = name+string(rune('a'+i)), "1", despatch.Protocol
		r.Kinds = append([]string{despatch.KindGangProcess}, r.Kinds...)
		r.Fabric = &despatch.Fabric{Network: name, Address: "192.0.2." + string(rune('1'+i))}
	}
}

// work polls for all executors twice, and returns what they get. The machines of one session are in the order of rank.
func (r *rack) work() (got []*despatch.Despatch) {
	time.Sleep(time.Second / 2)
	for range 2 {
		for _, e := range r.executors {
			if d, _ := r.poll(e); d != nil {
				got = append(got, d)
			}
		}
	}
	return got
}

func (r *rack) heartbeat(d *despatch.Despatch) (*despatch.Stop, error) {
	synctest.Wait()
	answer, err := r.Dispatch.Report(r.t.Context(), robot, ref(r.t, d), despatch.Updates{Fence: d.Fence}, 0)
	return answer.Stop, err
}

func (r *rack) end(d *despatch.Despatch, outcome despatch.Outcome, failure *despatch.Failure) error {
	c := despatch.Completion{Fence: d.Fence, Key: "done", Time: time.Now(), Outcome: outcome, Failure: failure}
	c.Resources = []despatch.Resource{{Name: "cpu-seconds", Amount: "5", Unit: "s"}}
	_, err := r.Dispatch.Complete(r.t.Context(), robot, ref(r.t, d), c)
	return err
}

// freeOnEach is how many cores each executor has free now.
func (r *rack) freeOnEach() (free []int64) {
	defer r.hold()()
	for _, e := range r.executors {
		p := r.booking.Pools(r.tx)[e]
		free = append(free, min(p.Timeline.Free(r.site.Now()).Cores, 4-p.Running.Cores))
	}
	return free
}

func (r *rack) started() (*ivoa.Session, *despatch.Despatch, *despatch.Despatch) {
	s := r.accepted(alice, request(3, machines(2), func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT10M" }))
	got := r.work()
	require.Len(r.t, got, 2)
	return s, got[0], got[1]
}

func TestPromise3SeveralMachinesHaveOneRecordAndOneCharge(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 3)
		s, first, second := r.started()
		compute := s.Compute.(*ivoa.SimpleComputeResource)
		assert.Equal(t, []int64{2, 3}, []int64{int64(compute.Machines), *compute.Cores.Min})
		assert.Equal(t, []int{0, 1}, []int{first.Gang.Rank, second.Gang.Rank})
		assert.Equal(t, []string{"192.0.2.1", "192.0.2.2"}, second.Gang.Hosts)
		assert.EqualValues(t, 3, second.Resources.Cores)
		assert.NotEmpty(t, first.Gang.Key.Reveal())
		assert.Equal(t, first.Gang.Key.Reveal(), second.Gang.Key.Reveal())
		assert.Equal(t, []int64{1, 1, 4}, r.freeOnEach())
		_, err := r.Dispatch.Report(t.Context(), thief, ref(t, second), despatch.Updates{Fence: second.Fence}, 0)
		assert.Error(t, err)

		time.Sleep(10 * time.Second)
		require.NoError(t, r.end(second, despatch.Completed, nil))
		require.NoError(t, r.end(first, despatch.Completed, nil))
		assert.Equal(t, ivoa.SessionCompleted, r.session(s).Phase)
		assert.Equal(t, []int64{4, 4, 4}, r.freeOnEach())
		history := r.tried(s)
		require.Len(t, history, 1)
		used := map[string]float64{}
		for _, q := range history[0].Resources {
			used[string(q.Name)] = q.Value()
		}
		assert.Equal(t, []float64{2 * 3 * 10, 2 * 5}, []float64{used["core-seconds"], used["cpu-seconds"]})
		r.audit()
	})
}

func TestPromise1MachinesStartTogetherAndAreNotOvertaken(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 2)
		r.accepted(bob, request(4))
		busy := r.work()
		require.Len(t, busy, 1)
		s := r.accepted(alice, request(4, machines(2)))
		r.accepted(bob, request(4))
		assert.Empty(t, r.work(), "the free machine is kept for the job that is next")
		require.NoError(t, r.end(busy[0], despatch.Completed, nil))
		got := r.work()
		require.Len(t, got, 2)
		assert.Equal(t, []string{s.UUID(), s.UUID()}, []string{got[0].Session.UUID, got[1].Session.UUID})
	})
}

func TestPromise7CancelStopsAllMachinesAndFreesThemWhenAllHaveStopped(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 2)
		s, first, second := r.started()
		_, err := r.update(alice, s, ivoa.SessionCancelled)
		require.NoError(t, err)
		for _, d := range []*despatch.Despatch{first, second} {
			stop, err := r.heartbeat(d)
			require.NoError(t, err)
			assert.Equal(t, despatch.StopCancelled, stop.Reason)
		}
		assert.ErrorContains(t, r.end(first, despatch.Abandoned, nil), "machine 1 of the job hasn't stopped yet")
		assert.Equal(t, []int64{1, 1}, r.freeOnEach())
		require.NoError(t, r.end(second, despatch.Abandoned, nil))
		require.NoError(t, r.end(first, despatch.Abandoned, nil))
		assert.Equal(t, []int64{4, 4}, r.freeOnEach())
		r.audit()
	})
}

func TestAMachineThatFailsEndsAllAlsoAcrossARestart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 2)
		s, first, second := r.started()
		r.crash()
		assert.Equal(t, []int64{1, 1}, r.freeOnEach())
		require.NoError(t, r.end(second, despatch.Failed, &despatch.Failure{Code: 603, Message: "no such file"}))
		r.crash()
		stop, err := r.heartbeat(first)
		require.NoError(t, err)
		assert.Equal(t, despatch.StopMachineFailed, stop.Reason)
		require.NoError(t, r.end(first, despatch.Abandoned, &despatch.Failure{Code: 601, Message: "stopped"}))
		assert.Equal(t, ivoa.SessionFailed, r.session(s).Phase)
		assert.Contains(t, r.lastMessage(s), "machine 1 (labb): no such file")
		assert.Equal(t, []int64{4, 4}, r.freeOnEach())
	})
}

func TestASessionThatLosesAMachineIsTriedAgainOnOthers(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 3)
		s, first, second := r.started()
		var stop *despatch.Stop
		for stop == nil {
			time.Sleep(time.Second)
			stop, _ = r.heartbeat(first)
			r.poll(r.executors[2])
		}
		_, err := r.heartbeat(second)
		assert.Error(t, err, "the lost machine kills what it still runs")
		require.NoError(t, r.end(first, despatch.Abandoned, &despatch.Failure{Code: 601, Message: "stopped"}))
		time.Sleep(6 * time.Second)
		again := r.work()
		require.Len(t, again, 2, r.messages(s))
		assert.Equal(t, []string{"192.0.2.1", "192.0.2.3"}, again[0].Gang.Hosts)
		assert.NotEqual(t, first.Gang.Key.Reveal(), again[0].Gang.Key.Reveal())
	})
}

func TestASessionWaitsWhileAnExecutorOfItsMachinesIsAway(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 2)
		r.accepted(alice, request(3, machines(2)))
		time.Sleep(time.Second / 10)
		require.NoError(t, r.Dispatch.SignOff(t.Context(), robot, r.executors[1]))
		assert.Empty(t, r.work())
		r.crash()
		assert.Empty(t, r.work())
		r.lend(inNetwork("lab", 1))
		time.Sleep(2 * time.Second)
		assert.Len(t, r.work(), 2)
	})
}

func TestMoreTimeIsBookedOnAllMachines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 2)
		s, _, _ := r.started()
		_, err := r.extend(alice, s, time.Hour)
		require.NoError(t, err)
		defer r.hold()()
		for _, e := range r.executors {
			assert.EqualValues(t, 1, r.booking.Pools(r.tx)[e].Timeline.Free(r.site.Now().Add(59*scheduling.Minute)).Cores)
		}
	})
}

func TestABatchSystemGetsOneDespatchForAllMachines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		r := newRack(t, 0)
		size := despatch.Capacity{Cores: 4, Memory: 8, Storage: 10}
		r.executors = append(r.executors, r.lend(inNetwork("", 0), func(r *despatch.Registration) {
			r.Elsewhere, r.Capacity, r.Machines = true, despatch.Capacity{Cores: 12, Memory: 24, Storage: 10}, []despatch.Capacity{size}
			r.Fabric = &despatch.Fabric{Machines: []despatch.MachineGroup{{Size: size, Count: 3}}}
		}))
		assert.Equal(t, ivoa.No, r.ask(alice, request(1, machines(4))).Result)
		assert.Equal(t, ivoa.No, r.ask(alice, request(5, machines(2))).Result)
		r.accepted(alice, request(4, machines(3)))
		r.accepted(bob, request(1, machines(2)))
		got := r.work()
		require.Len(t, got, 1)
		assert.EqualValues(t, []int64{4, 12}, []int64{got[0].Resources.Cores, got[0].Total().Cores})
	})
}

func TestPromise11WhatSeveralMachinesCannotDoIsRefused(t *testing.T) {
	compute := func(r *ivoa.ExecutionRequest) *ivoa.SimpleComputeResource {
		return r.Compute.(*ivoa.SimpleComputeResource)
	}
	inTime(t, func(t *testing.T) {
		r := newRack(t, 0)
		refused := func(want string, how offers.Asking, edit ...func(*ivoa.ExecutionRequest)) {
			set := r.askedWith(alice, request(1, append([]func(*ivoa.ExecutionRequest){machines(2)}, edit...)...), how)
			require.Equal(t, ivoa.No, set.Result, want)
			var texts []string
			for _, m := range set.Meta.Messages {
				texts = append(texts, m.Text)
			}
			assert.Contains(t, strings.Join(texts, "\n"), want)
		}
		r.lend()
		refused("run an earlier release", offers.Asking{})
		r.lend(func(r *despatch.Registration) { r.NoFabric = "its platform starts single containers" })
		refused("can't run a process on several machines: its platform starts single containers", offers.Asking{})
		r.lend(inNetwork("here", 0))
		r.lend(inNetwork("there", 1))
		refused("2 needed", offers.Asking{})
		r.lend(inNetwork("here", 2))
		r.offer(alice, request(1, machines(2)))
		refused("leave out the priority low", offers.Asking{Options: submit.Options{Priority: scheduling.Low}})
		for want, edit := range map[string]func(*ivoa.ExecutionRequest){
			"from 1 to 1024":      machines(0),
			"need the kind":       func(r *ivoa.ExecutionRequest) { compute(r).Kind = ivoa.KindSimpleCompute },
			"one of mpi, dask":    func(r *ivoa.ExecutionRequest) { compute(r).Launcher = "spark" },
			"needs a launcher":    func(r *ivoa.ExecutionRequest) { compute(r).Ranks = 2 },
			"can't have a timing": func(r *ivoa.ExecutionRequest) { r.Schedule.Timing = &ivoa.FlexibleTiming{} },
			"can't be a task": func(r *ivoa.ExecutionRequest) {
				r.Executable = &ivoa.Task{Component: ivoa.Component{Kind: ivoa.KindTask}}
			},
		} {
			refused(want, offers.Asking{}, edit)
		}
	})
}

func TestAnotherSiteOffersItsMachines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, three)
		f.worlds["b"].lend(inNetwork("lab", 0))
		f.worlds["b"].lend(inNetwork("lab", 1))
		set := f.worlds["a"].ask(alice, request(4, machines(2)))
		require.Len(t, set.Offers, 1, "%v", textsOfSet(set))
		assert.EqualValues(t, 2, f.from(set, "b").Compute.(*ivoa.SimpleComputeResource).Machines)
		assert.Contains(t, strings.Join(textsOfSet(set), "\n"), "c: not asked: it runs no jobs on several machines")
	})
}
