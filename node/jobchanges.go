package node

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path"
	"runtime"
	"strings"

	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

// maxOriginFrames reaches past the helpers that several services share, to the code that made the decision.
const maxOriginFrames = 5

// logChange logs every change of a job at debug level. It doesn't wait until the change is durable, so that the last
// changes before a crash are in the log. After the restart, "job restored" says what had reached the disk.
func (b *Broker) logChange(tx *engine.Tx, was, is *store.Session) {
	if !b.site.Log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	attributes := []slog.Attr{slog.String("session", is.ID.String())}
	if !is.Part.Of.IsZero() {
		attributes = append(attributes, slog.String("parent", is.Part.Of.String()))
	}
	if !tx.Writes(is.ID) {
		attributes = append(attributes, slog.String("stage", is.Stage().String()), slog.String("phase", string(is.Phase)))
		b.site.Log.LogAttrs(site.ThreadOf(is), slog.LevelDebug, "job restored", attributes...)
		return
	}
	was = cmp.Or(was, &store.Session{ID: is.ID})
	attributes = append(attributes,
		slog.String("stage", transition(was.Stage().String(), is.Stage().String())),
		slog.String("phase", transition(string(was.Phase), string(is.Phase))),
		slog.String("by", originOfChange()),
		slog.String("fields", diffJobs(was, is)))
	b.site.Log.LogAttrs(site.ThreadOf(is), slog.LevelDebug, "job changed", attributes...)
}

func transition(was, is string) string {
	if was == is || was == "" {
		return is
	}
	return was + "->" + is
}

// originOfChange returns the callers of the engine that led to the present change, innermost first, each as
// "FILE:LINE FUNCTION".
func originOfChange() string {
	var callers [32]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	var origin []string
	passedEngine := false
	for more := true; more && len(origin) < maxOriginFrames; {
		var frame runtime.Frame
		frame, more = frames.Next()
		name, ours := strings.CutPrefix(frame.Function, "starling/") // such as node/broker/booking.(*Service).book.func1
		dir, function, _ := strings.Cut(name, ".")
		switch {
		case dir == "node/engine":
			passedEngine = true
		case ours && passedEngine:
			_, method, _ := strings.Cut(function, ").")
			origin = append(origin, fmt.Sprintf("%s/%s:%d %s", dir, path.Base(frame.File), frame.Line, cmp.Or(method, function)))
		}
	}
	return strings.Join(origin, " < ")
}
