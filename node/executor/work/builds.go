package work

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// An environment never changes, since jobs may be using it. When a branch has moved, or a user asks for it, the same
// requirements get another build.

// build is what the name of an environment's directory says. The packages can't forge that.
type build struct {
	key        string
	at         time.Time
	submission string
}

func newBuild(key, submission string, now time.Time) string {
	return fmt.Sprintf("%s-%d-%s", key, now.UnixMilli(), submission)
}

func parseBuild(dir string) (b build, ok bool) {
	parts := strings.Split(filepath.Base(dir), "-")
	if len(parts) != 3 || filepath.Ext(dir) == removedSuffix {
		return b, false
	}
	milliseconds, err := strconv.ParseInt(parts[1], 10, 64)
	return build{filepath.Join(filepath.Dir(dir), parts[0]), time.UnixMilli(milliseconds), parts[2]}, err == nil
}

// A choice is that of an array for a key: all its runs at this executor get the same build.
type choice struct{ key, submission string }

type chosenBuild struct {
	dir     string
	lastUse time.Time
}

// choiceMemory is how long after its latest run an array's choice is remembered.
const choiceMemory = 7 * 24 * time.Hour

// choose notes which build a job has, if other runs may follow.
func (e *environments) choose(key, submission, dir string, isArray bool) {
	if !isArray {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := time.Now()
	if _, known := e.chosen[choice{key, submission}]; !known {
		maps.DeleteFunc(e.chosen, func(_ choice, c chosenBuild) bool { return now.Sub(c.lastUse) > choiceMemory })
	}
	e.chosen[choice{key, submission}] = chosenBuild{dir, now}
}

// find returns the build that a submission has chosen or made, or else the newest for its key; "" if there is none.
func (e *environments) find(key, submission string) (dir string, isChosen bool) {
	e.mu.Lock()
	chosen := e.chosen[choice{key, submission}].dir
	e.mu.Unlock()
	if _, err := os.Lstat(chosen); err == nil {
		return chosen, true
	}
	entries, _ := os.ReadDir(filepath.Dir(key)) // most areas have none
	var newest time.Time
	for _, entry := range entries {
		candidate := filepath.Join(filepath.Dir(key), entry.Name())
		switch b, ok := parseBuild(candidate); {
		case !ok || b.key != key:
		case b.submission == submission:
			return candidate, true
		case b.at.After(newest):
			dir, newest = candidate, b.at
		}
	}
	return dir, false
}
