package docker

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"

	"starling/node/executor/container"
	"starling/node/executor/work"
)

// Labels of everything that we make. They begin as no user's label may.
const (
	labelRoot    = container.ReservedLabels + "root" // the directory of the executor
	labelDir     = container.ReservedLabels + "directory"
	labelRef     = container.ReservedLabels + "history-ref"
	labelSession = container.ReservedLabels + "session"
	labelSignal  = container.ReservedLabels + "stop-signal" // with which its program is asked to end
	labelImage   = container.ReservedLabels + "image"
)

// namePrefix begins the names of containers and networks.
const namePrefix = "starling-"

// own finds what this executor has made.
func (b *Backend) own() client.Filters {
	return client.Filters{}.Add("label", labelRoot+"="+b.Root)
}

// labels are those of whatever belongs to the executor.
func (b *Backend) labels() map[string]string { return map[string]string{labelRoot: b.Root} }

// nameOf names the container of an attempt's run: the same in every life of the executor,
// and another for every attempt of every executor at an engine. It tells nothing
// of the session: the engine tells containers each other's names.
func (b *Backend) nameOf(a *work.Attempt, id string) string {
	its := fmt.Sprint(b.Root, "\x00", a.Despatch.HistoryRef, "\x00", a.Despatch.Fence)
	if id != theRun {
		its += "\x00" + id
	}
	return namePrefix + hashed(its)
}

// hashed is a name for anything, of 32 characters.
func hashed(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// short is a name for anything, of 12 characters.
func short(text string) string { return hashed(text)[:12] }

// labelsOf are those of an attempt's container: the user's, and ours.
func (j *job) labelsOf(e *container.Executable, image *picture) map[string]string {
	all := j.labels()
	for name, value := range e.Labels {
		if !strings.HasPrefix(name, container.ReservedLabels) { // Parse has refused it
			all[name] = string(value)
		}
	}
	all[labelDir] = filepath.Base(string(j.Dir))
	all[labelRef] = j.Despatch.HistoryRef
	all[labelSession] = j.Despatch.Session.UUID
	all[labelImage] = image.location
	if image.Config != nil && image.Config.StopSignal != "" && runsOwnProgram(e, image) {
		all[labelSignal] = image.Config.StopSignal
	}
	return all
}

// runsOwnProgram reports whether the first process is the image's own program, for which its STOPSIGNAL is meant.
func runsOwnProgram(e *container.Executable, image *picture) bool {
	return e.Entrypoint == "" && (len(image.Config.Entrypoint) > 0 || len(e.Command) == 0)
}
