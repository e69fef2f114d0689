package tree

import (
	"path"
	"path/filepath"
)

// StaysInside reports whether a link's target, read as text, lies within its tree.
func StaysInside(link Entry) bool {
	return !path.IsAbs(link.Target) && filepath.IsLocal(path.Join(path.Dir(link.Path), link.Target))
}

// WithFallback prepares an entry for an archive that an executor of an earlier release may get. It
// refuses the whole archive for one link whose target isn't clean, or leads out of the tree. Such
// an executor gets a clean target, or one that leads nowhere.
func WithFallback(e Entry) Entry {
	switch {
	case e.Kind != Link:
	case !StaysInside(e):
		e.Fallback = "target-not-sent"
	case path.Clean(e.Target) != e.Target:
		e.Fallback = path.Clean(e.Target)
	}
	return e
}

// targetRecord has the true target in the extended header of a link with a fallback.
const targetRecord = "STARLING.linkpath"
