// Package meter collects the measurements of a running program. Now and then it leaves them in a file in the
// attempt's directory. The executor reads them there: also after a restart, and from another machine.
package meter

import (
	"encoding/json/v2"
	"math"
	"os"
	"path/filepath"
	"time"

	"starling/api/despatch"
)

// File holds a despatch.Usage while the program runs.
const File = "usage.json"

// How often the file is written: after a third of the program's age, within these bounds.
const (
	minSaveInterval = 2 * time.Second
	LocalDisk       = 15 * time.Second
	SharedDisk      = time.Minute // which thousands of jobs may write to
)

// Meter is for one goroutine.
type Meter struct {
	dir         string
	maxInterval time.Duration
	usage       *despatch.Usage
	nextSave    time.Duration
}

// New returns a meter that goes on from earlier measurements, which may be nil. maxInterval is LocalDisk or SharedDisk.
func New(dir string, maxInterval time.Duration, earlier *despatch.Usage) *Meter {
	return &Meter{dir: dir, maxInterval: maxInterval, usage: earlier, nextSave: minSaveInterval}
}

// Add records that a program of some age has used so much CPU time in all, and has so much memory now.
func (m *Meter) Add(age, cpu time.Duration, memoryBytes int64) {
	var usage despatch.Usage
	if m.usage != nil {
		usage = *m.usage
	}
	m.usage = new(usage.Add(despatch.Sample{Seconds: Seconds(age), CPUSeconds: Seconds(cpu), MemoryBytes: memoryBytes}))
	if age < m.nextSave {
		return
	}
	m.nextSave = age + min(max(age/3, minSaveInterval), m.maxInterval)
	m.Save()
}

// Save writes the file now, if anything was measured.
func (m *Meter) Save() {
	if text, err := json.Marshal(m.usage); err == nil && m.usage != nil {
		_ = os.WriteFile(filepath.Join(m.dir, File), text, 0o600) // the next try, or the program's end, has it all
	}
}

// Usage is what was measured; nil: nothing.
func (m *Meter) Usage() *despatch.Usage { return m.usage }

// Read returns what a meter has left in a directory; nil if there is nothing, or it is just being written.
func Read(dir string) *despatch.Usage {
	var usage despatch.Usage
	text, err := os.ReadFile(filepath.Join(dir, File))
	if err != nil || json.Unmarshal(text, &usage) != nil || usage.Check() != nil {
		return nil
	}
	return &usage
}

// Seconds rounds to milliseconds, which keeps reports short.
func Seconds(d time.Duration) float64 { return math.Round(max(0, d.Seconds())*1000) / 1000 }
