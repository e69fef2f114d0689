package work

import (
	"os"
	"path/filepath"
	"time"
)

// An executor that is retired leaves its area in the shared directory, and the others sweep it.

const (
	// sweeperFile is in each area of the shared directory.
	sweeperFile = "sweeper.json"
	// retiredAfter is how long an area's own executor must have left it unswept.
	retiredAfter = 2 * sweepEvery
)

// sweeperNote says when an area's executor last swept it, and how.
type sweeperNote struct {
	Swept            time.Time `json:"swept"`
	RetentionSeconds int64     `json:"retentionSeconds"`
}

func (a *Area) noteSweep() {
	if a.Shared == "" {
		return
	}
	note := sweeperNote{Swept: time.Now().UTC(), RetentionSeconds: int64(a.Retention / time.Second)}
	if err := Dir(a.Shared).Write(sweeperFile, note); err != nil {
		a.Logger.Warn("results won't expire if this executor is retired", "error", err)
	}
}

// sighting says since when an area's note has been the same.
type sighting struct{ swept, since time.Time }

// retiredAreas returns the retention of each area beside this one whose executor is away. An area without a note is
// left alone: its executor is of an earlier release, and may keep results for longer. The time in a note is only
// compared with itself, since the two machines' clocks may differ.
func (a *Area) retiredAreas() map[string]time.Duration {
	if a.Shared == "" {
		return nil
	}
	retired, parent := map[string]time.Duration{}, filepath.Dir(a.Shared)
	entries, _ := os.ReadDir(parent) // the sweep of this executor's own area reports a directory that is gone
	for _, entry := range entries {
		var note sweeperNote
		area := filepath.Join(parent, entry.Name())
		if !entry.IsDir() || area == a.Shared || Dir(area).Read(sweeperFile, &note) != nil {
			continue
		}
		if !a.sightings[area].swept.Equal(note.Swept) {
			a.sightings[area] = sighting{swept: note.Swept, since: time.Now()}
		}
		if note.RetentionSeconds > 0 && time.Since(a.sightings[area].since) > retiredAfter {
			retired[area] = time.Duration(note.RetentionSeconds) * time.Second
		}
	}
	return retired
}
