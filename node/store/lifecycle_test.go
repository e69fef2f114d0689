package store

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func stagesIn(set Stage) (stages []Stage) {
	for stage := StageNew; stage != 0; stage <<= 1 {
		if set&stage != 0 {
			stages = append(stages, stage)
		}
	}
	return stages
}

// arrows spells out transitions for single stages.
func arrows(table []transition) (list []string) {
	for _, t := range table {
		for _, from := range stagesIn(t.from) {
			for _, to := range stagesIn(t.to) {
				list = append(list, fmt.Sprintf("%s -%s-> %s", from, t.event, to))
			}
		}
	}
	return list
}

func TestTheDiagramShowsTheLifeCycle(t *testing.T) {
	page, err := os.ReadFile("../DESIGN.md")
	require.NoError(t, err)
	_, diagram, _ := strings.Cut(string(page), "flowchart TD\n")
	diagram, _, _ = strings.Cut(diagram, "```")

	named := map[string]Stage{"any": anyStage}
	for _, stage := range stagesIn(anyStage) {
		named[stage.String()] = stage
	}
	parse := func(names string) (set Stage) {
		for name := range strings.SplitSeq(names, " & ") {
			require.Contains(t, named, name)
			set |= named[name]
		}
		return set
	}
	var boxes []string
	var drawn []transition
	arrow := regexp.MustCompile(`^(.+) -\.?->\|"(.+)"\| (.+)$`)
	for line := range strings.Lines(diagram) {
		line = strings.TrimSpace(line)
		box, opens := strings.CutPrefix(line, "subgraph ")
		switch parts := arrow.FindStringSubmatch(line); {
		case opens:
			boxes = append(boxes, box)
		case line == "end":
			boxes = boxes[:len(boxes)-1]
		case parts != nil:
			for event := range strings.SplitSeq(parts[2], ", ") {
				drawn = append(drawn, transition{parse(parts[1]), Event(event), parse(parts[3])})
			}
		default:
			members := parse(line)
			for _, box := range boxes {
				named[box] |= members
			}
		}
	}
	assert.ElementsMatch(t, arrows(lifecycle), arrows(drawn), "A is the table, B is node/DESIGN.md")
}

func TestPromise2EveryActiveJobCanBeCancelledAndNoEndedOneReturns(t *testing.T) {
	for _, stage := range stagesIn(Active) {
		assert.True(t, allowed(stage, EventCancel, Final), stage)
	}
	for _, row := range lifecycle {
		if row.from&Final != 0 {
			assert.Zero(t, row.to&^Final, row.event)
		}
	}
}

const openAttempt = `"attempt":{"ref":"019a0000-0002-8000-8000-000000000001"`

func stored(t *testing.T, phase, fields string) *Session {
	s := new(Session)
	require.NoError(t, json.Unmarshal([]byte(strings.TrimSuffix(`{"phase":"`+phase+`",`+fields, ",")+"}"), s))
	return s
}

func TestPromise13StoredFieldsGiveTheStage(t *testing.T) {
	var seen Stage
	for _, c := range []struct {
		phase, fields string
		want          Stage
	}{
		{"", `"held":true`, StageNew},
		{"OFFERED", `"plan":{"queued":true},"remote":{}`, StageOffered},
		{"REJECTED", ``, StageDeclined},
		{"EXPIRED", ``, StageDeclined},
		{"ACCEPTED", ``, StageBooked},
		{"WAITING", openAttempt + `,"stop":"preempted","ended":true}`, StageBooked},
		{"WAITING", `"bringing":[{"here":true}]`, StageBooked},
		{"WAITING", `"bringing":[{"here":true},{}],"plan":{"queued":true}`, StageRecalling},
		{"WAITING", `"plan":{"queued":true}`, StageQueued},
		{"WAITING", `"held":true,"bringing":[{}],"plan":{"queued":true}`, StageHeld},
		{"WAITING", `"held":true,"deferred":{}`, StageDeferred},
		{"RUNNING", `"held":true,"array":{"indices":"1-2","total":2}`, StageParent},
		{"RUNNING", openAttempt + `},"remote":{}`, StageRemote},
		{"WAITING", openAttempt + `}`, StageRunning},
		{"RELEASING", openAttempt + `}`, StageRunning},
		{"RUNNING", openAttempt + `,"stop":"walltime"}`, StageStopping},
		{"RELEASING", openAttempt + `,"ended":true},"delivery":{}`, StageStagingOut},
		{"CANCELLED", openAttempt + `}`, StageAborting},
		{"CANCELLED", openAttempt + `},"custody":{"gone":true}`, StageAborting},
		{"CANCELLED", `"custody":{"gone":true}`, StageMoved},
		{"CANCELLED", `"held":true,"plan":{"queued":true}`, StageEnded},
		{"FAILED", `"delivery":{}`, StageEnded},
	} {
		assert.Equal(t, c.want.String(), stored(t, c.phase, c.fields).Stage().String(), "%s %s", c.phase, c.fields)
		seen |= c.want
	}
	assert.Equal(t, anyStage.String(), seen.String())
}

func TestPromise13SessionsOfEveryReleaseHaveTheirStages(t *testing.T) {
	const archives = "../../cmd/starling/daemon/testdata/ownkey/"
	for unpack, want := range map[string]map[string]Stage{
		`gzip -dc ../testdata/format1/sessions.db.gz >"$0/sessions.db"`: {
			"done": StageEnded, "series": StageBooked, "running": StageRunning, "waiting": StageBooked, "offered": StageOffered,
		},
		"tar xzmf " + archives + `format2.tar.gz -C "$0"`: {"done": StageEnded, "waiting": StageBooked},
		"tar xzmf " + archives + `format3.tar.gz -C "$0"`: {"later": StageEnded, "waiting": StageBooked},
	} {
		dir := t.TempDir()
		require.NoError(t, exec.Command("sh", "-c", unpack, dir).Run())
		disk, err := Open(Options{Path: filepath.Join(dir, "sessions.db"), Now: time.Now})
		require.NoError(t, err)
		got := map[string]Stage{}
		assert.NoError(t, disk.View(func(tx *Tx) error {
			return each(tx.rows, bucketSessions, func(s *Session) { got[s.Name] |= s.Stage() &^ StageDeclined })
		}))
		assert.Subset(t, got, want, unpack)
		require.NoError(t, disk.Close())
	}
}

func TestChangesOutsideTheLifeCycleAreErrors(t *testing.T) {
	for _, c := range []struct {
		phase, fields string
		edit          func(*Session)
		want          string
	}{
		{"WAITING", ``, func(s *Session) { s.Held = true }, "from booked (WAITING) to held (WAITING) without an event"},
		{"ACCEPTED", ``, func(s *Session) { ShowAs(s, ivoa.SessionWaiting) }, "without an event"},
		{"WAITING", ``, func(s *Session) { Advance(s, ivoa.SessionRunning, 1) }, `"progress" from booked`},
		{"WAITING", ``, func(s *Session) { Fire(s, EventComplete, 1) }, `"complete" from booked`},
		{"WAITING", openAttempt + `}`, func(s *Session) { Fire(s, EventDespatch, 1) }, `"despatch" from running`},
		{"RUNNING", openAttempt + `}`, func(s *Session) { Fire(s, EventFail, 1) }, "to aborting"},
		{"CANCELLED", ``, func(s *Session) { Fire(s, EventFail, 1) }, `"fail" from ended`},
		{"EXPIRED", ``, func(s *Session) { Fire(s, EventAccept, 1); Fire(s, EventCancel, 1) }, `"accept" from declined`},
	} {
		is := stored(t, c.phase, c.fields)
		c.edit(is)
		assert.ErrorContains(t, CheckTransition(stored(t, c.phase, c.fields), is), c.want)
	}
}
