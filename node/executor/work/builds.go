package work

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"starling/node/data/atomicfile"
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

// choiceFile has the name of the build that all runs of an array get at this executor. It expires like an environment.
func choiceFile(key, submission string) string { return key + "-" + submission }

// chooseBuild notes which build a run of an array has.
func chooseBuild(key, submission, dir string) {
	_ = atomicfile.WriteUnsynced(choiceFile(key, submission), []byte(filepath.Base(dir)), 0o600) // without it, the next run checks again
}

// findBuild returns the build that a submission has chosen or made, or else the newest for its key; "" if there is none.
func findBuild(key, submission string) (dir string, isChosen bool) {
	if name, _ := os.ReadFile(choiceFile(key, submission)); len(name) > 0 {
		chosen := filepath.Join(filepath.Dir(key), string(name))
		if _, err := os.Lstat(chosen); err == nil {
			return chosen, true
		}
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
