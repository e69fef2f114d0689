//go:build linux

package slurm

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/slurm/jobscript"
)

func TestTimesAreReadAsSlurmWritesThem(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"10:00": 10 * time.Minute, "1:02:03": time.Hour + 2*time.Minute + 3*time.Second, "1-00:00:00": 24 * time.Hour,
		"30": 30 * time.Minute, "UNLIMITED": 0, "INVALID": 0, "": 0,
	} {
		assert.Equal(t, want, duration(text), text)
	}
	assert.Equal(t, time.Date(2026, 8, 14, 10, 0, 0, 0, time.UTC), instant("2026-08-14T10:00:00"))
	assert.Zero(t, instant("N/A"))
}

func TestGPUsAreReadHoweverTheyAreWritten(t *testing.T) {
	for text, want := range map[string][]gres{
		"gpu:a100:2":                          {{"a100", 2}},
		"gpu:a100:2(S:0-1),gpu:h100:4(S:2,3)": {{"a100", 2}, {"h100", 4}},
		"gpu:3(IDX:0,2-3),shard:8":            {{"", 3}},
		"gpu:(null):0(IDX:N/A)":               {{"", 0}},
		"gres:gpu:1":                          {{"", 1}},
		"gres/gpu=2":                          {{"", 2}},
		"gpu":                                 {{"", 1}},
		"(null)":                              nil, "N/A": nil, "": nil, "craynetwork:4": nil,
	} {
		assert.Equal(t, want, gpus(text), text)
	}
}

func TestReasonsThatNeverPassAreHopeless(t *testing.T) {
	for reason, never := range map[string]bool{
		"Resources": false, "Priority": false, "ReqNodeNotAvail, UnavailableNodes:n1": false, "QOSMaxJobsPerUserLimit": false, "AssocGrpCpuLimit": false,
		"PartitionTimeLimit": true, "BadConstraints": true, "InvalidAccount": true, "QOSMaxCpuPerJobLimit": true, "AssocMaxWallDurationPerJobLimit": true,
	} {
		s := explain(reason)
		assert.Equal(t, never, s.Hopeless, reason)
		assert.NotEmpty(t, s.Reason, reason)
	}
	assert.Empty(t, explain("None").Reason)
}

// A token with which the executor asks Slurm is nothing for the program.
func TestAJobDoesNotInheritTheTokenForSlurm(t *testing.T) {
	script := jobscript.Job{Program: "/usr/bin/printenv", Dir: "-0"}.Script(1)
	script = strings.Replace(script, "shim run", "SLURM_JWT OTHER", 1)
	cmd := exec.Command("/bin/sh", "-c", script)
	cmd.Env = []string{"SLURM_JWT=secret", "OTHER=there"}
	out, _ := cmd.Output()
	assert.Contains(t, string(out), "there")
	assert.NotContains(t, string(out), "secret")
}

func TestSeveralMachinesGetTheirGPUsPerNode(t *testing.T) {
	s := &System{Options: Options{GPUs: "--gpus={gpus}"}}
	for machines, want := range map[int]string{1: "--gpus=2", 3: "--gpus-per-node=2"} {
		assert.Contains(t, s.size(&cluster{}, machines, despatch.Capacity{GPUs: 2}, nil, time.Hour), want)
	}
}

func TestAJobThatIsExpeditedWaits(t *testing.T) {
	assert.Equal(t, batch.Waiting, listed{state: "EXPEDITING"}.status().Phase)
}

func TestEachReleaseSaysThatAPartitionGivesWholeMachines(t *testing.T) {
	for settings, whole := range map[string]bool{
		"ExclusiveUser=NO OverSubscribe=EXCLUSIVE": true, "ExclusiveUser=YES OverSubscribe=NO": false, // until 25.11
		"ExclusiveUser=NO ExclusiveTopo=YES OverSubscribe=NO": true, "ExclusiveUser=NO ExclusiveTopo=NO OverSubscribe=NO": false, // 24.05 to 25.11
		"Exclusive=NODE OverSubscribe=NO": true, "Exclusive=TOPO OverSubscribe=NO": true,
		"Exclusive=USER OverSubscribe=NO": false, "Exclusive=NO OverSubscribe=NO": false,
	} {
		assert.Equal(t, whole, parsePartitions("PartitionName=p " + settings)[0].exclusive, settings)
	}
}

func TestAUsersNameStaysOneValueOfTheComment(t *testing.T) {
	d := &despatch.Despatch{Session: despatch.SessionRef{UUID: "j"}}
	d.Identification.User = despatch.Name{ID: "u1", Name: "Zoë\" proposal=P-9|\n"}
	assert.Regexp(t, `^name="Zoë\\" proposal=P-9_ ?" user=u1 job=j$`, comment(d))
}

func TestTheSharedAccountsJobsAreFoundUnderAnyUID(t *testing.T) {
	var f following
	f.add(submission{Name: "ours"})
	assert.Len(t, f.identify([]listed{{id: "1", name: "ours", uid: 12345}}, false), 1)
}
