package files

import (
	"context"
	"time"

	"starling/node/data/tree"
)

// renewGrant is half of the time for which a grant for a copy is good.
const renewGrant = 30 * time.Minute

// direct is how the large files of one source go from its site to another.
type direct struct {
	grant   string
	granted time.Time
	failed  bool // the rest passes through this machine
}

// sendDirectly has the target's node fetch a file from the source's, and reports whether it has. If not, the way through
// this machine resumes what has arrived, or says what is wrong.
func (u *uploader) sendDirectly(ctx context.Context, e tree.Entry) bool {
	d, from := &u.direct, u.from.remote.Stored
	if u.from.local != "" || from.Node == u.to.Node || d.failed {
		return false
	}
	var err error
	if d.grant == "" || time.Since(d.granted) > renewGrant {
		d.granted = time.Now()
		d.grant, err = u.client.GrantCopy(ctx, from, u.to.Node)
	}
	if from.Directory() {
		from.Path += e.Path
	}
	if err == nil {
		u.line.Show("copying " + u.from.labelOf(e) + " to " + u.to.Node)
		err = u.client.Pull(ctx, from, u.to.With(u.pathOf(e)).Stored, e, d.grant)
	}
	if d.failed = err != nil; !d.failed {
		u.progress(e.Size)
	}
	return !d.failed
}
