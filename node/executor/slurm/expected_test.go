//go:build linux

package slurm

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

var ten = time.Date(2026, 8, 14, 10, 0, 0, 0, time.UTC)

func at(minutes int) time.Time { return ten.Add(time.Duration(minutes) * time.Minute) }

func cores(n int64) despatch.Capacity { return despatch.Capacity{Cores: n} }

// pair is two machines of 8 cores.
func pair(uses ...use) *cluster {
	c := &cluster{partitions: []partition{{name: "main", maxTime: 12 * time.Minute}}, uses: uses, own: map[string]bool{"ours": true}}
	for _, name := range []string{"a", "b"} {
		c.machines = append(c.machines, machine{name: name, size: despatch.Capacity{Cores: 8, Memory: 8}, maxCores: 8, cpusPerCore: 1, coresPerPhysical: 1})
	}
	return c
}

// freeCores lists minute:cores for each level.
func freeCores(c *cluster) (all []string) {
	for _, level := range c.expected(ten, despatch.Capacity{Cores: 16, Memory: 16}) {
		all = append(all, fmt.Sprintf("%v:%d", level.From.Sub(ten).Minutes(), level.Free.Cores))
	}
	return all
}

func TestExpectedIsWhatOthersLeaveOfEachMachine(t *testing.T) {
	a, main := []string{"a"}, []string{"main"}
	running := use{job: "1", hosts: a, end: at(2), what: cores(2)}
	for name, c := range map[string]struct {
		uses   []use
		change func(*cluster)
		want   []string
	}{
		"ours count as free":    {uses: []use{running, {job: "ours", hosts: a, end: at(9), what: cores(4)}}, want: []string{"0:14", "2:16"}},
		"several machines":      {uses: []use{{hosts: []string{"a", "elsewhere"}, end: at(2), what: cores(8)}}, want: []string{"0:12", "2:16"}},
		"cores without memory":  {uses: []use{{hosts: a, end: at(2), what: despatch.Capacity{Cores: 1, Memory: 8}}}, want: []string{"0:8", "2:16"}},
		"others wait":           {uses: []use{running, {pending: true, partitions: main, start: at(2), end: at(5), what: cores(16)}}, want: []string{"0:14", "2:0", "5:16"}},
		"in another partition":  {uses: []use{{pending: true, start: at(2), end: at(5), what: cores(16)}}, want: []string{"0:16"}},
		"all runs of an array":  {uses: []use{{pending: true, partitions: main, tasks: 20, limit: time.Minute, what: cores(8)}}, want: []string{"0:0", "10:16"}},
		"exclusive":             {uses: []use{running}, change: func(c *cluster) { c.exclusive = true }, want: []string{"0:8", "2:16"}},
		"jobs that are private": {change: func(c *cluster) { c.private, c.machines[0].taken = true, cores(8) }, want: []string{"0:8", "12:16"}},
		"reservations": {change: func(c *cluster) {
			c.others = []reservation{{start: at(-5), end: at(3), cores: map[string]int64{"a": 2}}, {start: at(7), end: at(9), cores: map[string]int64{"a": 0, "b": 0}}}
		}, want: []string{"0:14", "3:16", "7:0", "9:16"}},
	} {
		cluster := pair(c.uses...)
		if c.change != nil {
			c.change(cluster)
		}
		assert.Equal(t, c.want, freeCores(cluster), name)
	}
}

func TestThousandsOfJobsMakeFewLevels(t *testing.T) {
	c := pair()
	c.machines[0].size.Cores, c.machines[0].maxCores = 10_000, 10_000
	for n := range 10_000 {
		c.uses = append(c.uses, use{hosts: []string{"a"}, end: at(n * 10), what: cores(1)})
	}
	levels := c.expected(ten, cores(10_008))
	assert.Less(t, len(levels), 200)
	for i := range levels[1:] {
		require.True(t, levels[i].From.Before(levels[i+1].From))
	}
}

func TestMaintenanceOfAllMachinesClosesAWindow(t *testing.T) {
	c := pair()
	c.others = []reservation{{start: at(1), end: at(3), cores: map[string]int64{"a": 0}}, {start: at(7), end: at(9), cores: map[string]int64{"a": 0, "b": 0}}}
	windows := c.windows()
	require.Len(t, windows, 2)
	assert.Equal(t, []time.Time{at(7), at(9)}, []time.Time{windows[0].End, windows[1].Start})
}

func TestMachinesHaveWhatTheirPartitionGives(t *testing.T) {
	const text = "n1|idle|0/64/0/64|257000|0|gpu:4|gpu:(null):0(IDX:N/A)|2:16:2|UNLIMITED|cpu*|\n" +
		"n2|mixed|4/60/0/64|515000|8192|gpu:a100:4(S:0)|gpu:a100:1(IDX:0)|2:32:2|16|cpu*|\n" +
		"n2|mixed|4/60/0/64|515000|8192|gpu:a100:4(S:0)|gpu:a100:1(IDX:0)|2:32:2|UNLIMITED|gpu|\n"
	all, err := parseMachines(text, []string{"cpu"}, false)
	require.NoError(t, err)
	require.Len(t, all, 2)
	assert.Equal(t, despatch.Capacity{Cores: 32, Memory: 250, GPUs: 4}, all[0].total())
	assert.Zero(t, all[0].taken)
	assert.Equal(t, despatch.Capacity{Cores: 16, Memory: 502, GPUs: 4}, all[1].total())
	assert.Equal(t, despatch.Capacity{Cores: 4, Memory: 8, GPUs: 1}, all[1].taken, "its CPUs are cores already")
	all, err = parseMachines(text, []string{"cpu", "gpu"}, true)
	require.NoError(t, err)
	assert.Equal(t, []int64{64, 64}, []int64{all[0].total().Cores, all[1].total().Cores})
}

// Slurm names the cores of a reservation only at times.
func TestAReservationHasWholeMachinesOrSomeCores(t *testing.T) {
	const begin = "ReservationName=r StartTime=2026-12-26T10:00:18 EndTime=2026-12-26T15:00:18 Nodes=a,b NodeCnt=2 "
	for rest, want := range map[string]map[string]int64{
		"CoreCnt=16 Flags=SPEC_NODES   NodeName=a CoreIDs=0-3   NodeName=b CoreIDs=0-11 TRES=cpu=16": {"a": 4, "b": 12},
		"CoreCnt=24 Flags=SPEC_NODES TRES=cpu=24":                                                    {"a": 8, "b": 16},
		"CoreCnt=48 Flags=MAINT,SPEC_NODES TRES=cpu=48":                                              {"a": 0, "b": 0},
	} {
		assert.Equal(t, want, parseReservations(begin+rest, map[string]int64{"a": 16, "b": 32})[0].cores, rest)
	}
}

func TestHostListsAreExpanded(t *testing.T) {
	assert.Equal(t, []string{"a", "n08", "n09", "n10", "n7", "r1g3x", "r2g3x"}, expandHosts("a,n[08-10,7],r[1-2]g[3]x"))
	assert.Empty(t, expandHosts("(null)"))
	assert.Len(t, expandHosts("n[0-99999][0-99999]"), maxHosts)
}

// Whatever Slurm's commands print, it is read without a panic, and makes levels that a node takes.
func FuzzSurvey(f *testing.F) {
	f.Add("a|mixed|4/60/0/64|515000|8192|gpu:a100:4(S:0)|gpu:(null):0(IDX:N/A)|2:16:2|16|main*|",
		"1|RUNNING|N/A|2026-08-14T11:00:00|4|1|cpu=4,mem=1.5G|gres:gpu:1|N/A|a,b[1-2]|main|(null)|1:00:00|N/A|None|\n"+
			"2|PENDING|N/A|N/A|4|1|cpu=4,mem=1G|N/A|N/A||main|(null)|1:00:00|1-9:2|Resources|",
		"ReservationName=r StartTime=2026-08-14T10:00:00 EndTime=2026-08-14T15:00:00 Nodes=a,b CoreCnt=16 Flags=SPEC_NODES   NodeName=a CoreIDs=0-3")
	f.Fuzz(func(t *testing.T, sinfo, squeue, scontrol string) {
		c := &cluster{partitions: append(parsePartitions(scontrol), partition{name: "main"}), others: parseReservations(scontrol, physicalCores(sinfo))}
		c.machines, _ = parseMachines(sinfo, []string{"main"}, false)
		c.uses, _ = parseUses(squeue)
		if c.accounts = parseAccounts("", squeue, sinfo); len(c.machines) == 0 {
			return
		}
		levels := c.expected(ten, c.machines[0].total())
		require.LessOrEqual(t, len(levels), 500)
		for i := range levels[1:] {
			require.True(t, levels[i].From.Before(levels[i+1].From))
		}
	})
}
