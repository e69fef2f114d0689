package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/offers"
)

// with lends an executor that has GPUs of a model, and an instrument.
func with(name, model, instrument string) func(*despatch.Registration) {
	return func(r *despatch.Registration) {
		r.Name, r.Capacity.GPUs = name, 2
		r.Attributes = map[string][]string{"gpu-model": {model}, "instrument": {instrument}}
	}
}

// extras asks for GPUs, and for whatever else.
func wantingGPU(model string, others ...ivoa.Extra) func(*ivoa.ExecutionRequest) {
	return func(r *ivoa.ExecutionRequest) {
		r.Compute.(*ivoa.SimpleComputeResource).Extras = append([]ivoa.Extra{&ivoa.GPUs{Model: model}}, others...)
	}
}

func extrasOf(s *ivoa.Session) []ivoa.Extra {
	return s.Compute.(*ivoa.SimpleComputeResource).Extras
}

// A session runs where the machine has what was asked for, and nowhere else, however its booking
// moves; and its offer says what that is.
func TestSessionsRunWhereTheMachineHasWhatIsNeeded(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		old := w.lend(with("old", "Tesla V100", "SPRAT"))
		first := w.lend(with("first", "NVIDIA A100-SXM4-40GB", "IO:O"))
		wanted := wantingGPU("a100", &ivoa.Attribute{Name: "Instrument", Value: "io:o"})
		s := w.offer(alice, request(2, wanted))
		assert.Equal(t, []ivoa.Extra{
			&ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: ivoa.Exactly(1), Model: "NVIDIA A100-SXM4-40GB"},
			&ivoa.Attribute{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindAttribute}, Name: "instrument", Value: "IO:O"},
		}, extrasOf(s))
		_, err := w.update(alice, s, ivoa.SessionAccepted)
		require.NoError(t, err)
		require.NoError(t, w.Dispatch.SignOff(t.Context(), robot, first))
		synctest.Wait()
		w.crash()
		d, _ := w.poll(old)
		assert.Nil(t, d)
		time.Sleep(time.Minute)
		d, _ = w.poll(old)
		assert.Nil(t, d)
		second := w.lend(with("second", "NVIDIA A100-SXM4-40GB", "IO:O"))
		time.Sleep(2 * time.Second)
		d = w.pollFor(second)
		require.NotNil(t, d)
		assert.Equal(t, s.UUID(), d.Session.UUID)
		assert.EqualValues(t, 1, d.Resources.GPUs)
		assert.Equal(t, map[string][]string{"gpu-model": {"NVIDIA A100-SXM4-40GB"}, "instrument": {"IO:O"}}, d.Attributes)
	})
}

// An offer's model is what its user gets, though she asked for any.
func TestTheModelOfAnOfferIsAPromise(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		old := w.lend(with("old", "Tesla V100", "SPRAT"))
		s := w.accepted(alice, request(2, wantingGPU("")))
		assert.Equal(t, "Tesla V100", extrasOf(s)[0].(*ivoa.GPUs).Model)
		other := w.lend(with("new", "NVIDIA A100", "SPRAT"))
		time.Sleep(5 * time.Second)
		d, _ := w.poll(other)
		assert.Nil(t, d)
		assert.NotNil(t, w.pollFor(old))
	})
}

func TestASiteWithoutGPUsSaysSo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		no := w.ask(alice, request(1, wantingGPU("A100")))
		require.Equal(t, ivoa.No, no.Result)
		assert.Equal(t, "test has no GPUs for this job, which needs A100", no.Meta.Messages[0].Text)
	})
}

func TestANoSaysWhatMachinesThereAre(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend(with("old", "Tesla V100", "SPRAT"))
		for _, c := range []struct {
			wanted func(*ivoa.ExecutionRequest)
			says   string
		}{
			{wantingGPU("A100,H100"), "this job needs GPU A100 or H100, but the machines at test have only Tesla V100"},
			{wantingGPU("", &ivoa.Attribute{Name: "filter", Value: "r"}), "this job needs filter r, but test doesn't publish that attribute for its machines; it publishes only gpu-model, instrument"},
			{func(r *ivoa.ExecutionRequest) {
				r.Compute.(*ivoa.SimpleComputeResource).Extras = []ivoa.Extra{&ivoa.GPUs{Count: ivoa.Exactly(3)}}
			}, "gpus: 3 needed, but this site has 2"},
			{wantingGPU("", &ivoa.Attribute{Name: "gpu_model", Value: "V100"}), "is asked for twice"},
			{wantingGPU("", &ivoa.Attribute{Name: "filter"}), "is missing"},
			{wantingGPU("", &ivoa.UnknownExtra{ExtraKind: ivoa.ExtraKind{Kind: "urn:x:fpga"}}), "urn:x:fpga is not a known kind of extra of a compute resource"},
		} {
			set, err := w.Sessions.Ask(t.Context(), alice, request(1, c.wanted), nil, offers.Asking{})
			require.NoError(t, err)
			require.Equal(t, ivoa.No, set.Result, c.says)
			all := ""
			for _, m := range set.Meta.Messages {
				all += m.Text + "\n"
			}
			assert.Contains(t, all, c.says)
		}
	})
}

// Another site that has the machine is asked, and one that hasn't says so without being asked.
func TestOtherSitesOfferTheirMachines(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, three)
		f.worlds["b"].lend(with("new", "NVIDIA A100", "IO:O"))
		f.worlds["c"].lend(with("old", "Tesla V100", "SPRAT"))
		set := f.worlds["a"].ask(alice, request(1, wantingGPU("a100")))
		require.Equal(t, ivoa.Yes, set.Result, "%v", textsOfSet(set))
		require.Len(t, set.Offers, 1)
		assert.Equal(t, "NVIDIA A100", extrasOf(set.Offers[0])[0].(*ivoa.GPUs).Model)
		f.from(set, "b")
		assert.Contains(t, textsOfSet(set), "c: not asked: none of its machines has gpu-model a100")
	})
}
