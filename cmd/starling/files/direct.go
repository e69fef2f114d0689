package files

import (
	"context"
	"sync/atomic"
	"time"

	"starling/node/data/tree"
)

// renewGrant is half of the time for which a grant for a copy is good.
const renewGrant = 30 * time.Minute

// direct is how the large files of one source go from its site to another.
type direct struct {
	grant  atomic.Pointer[copyGrant]
	failed atomic.Bool // the rest passes through this machine
}

type copyGrant struct {
	signed string
	at     time.Time
}

// sendDirectly has the target's node fetch a file from the source's, and reports whether it has. If not, the way through
// this machine resumes what has arrived, or says what is wrong.
func (u *uploader) sendDirectly(ctx context.Context, e tree.Entry) bool {
	d, from := &u.direct, u.from.remote.Stored
	if u.from.local != "" || from.Node == u.to.Node || d.failed.Load() {
		return false
	}
	grant, err := u.grant(ctx)
	if from.Directory() {
		from.Path += e.Path
	}
	if err == nil {
		u.line.Show("copying " + u.from.labelOf(e) + " to " + u.to.Node)
		err = u.client.Pull(ctx, from, u.to.With(u.pathOf(e)).Stored, e, grant)
	}
	if err != nil {
		d.failed.Store(true)
		return false
	}
	u.progress(e.Size)
	return true
}

func (u *uploader) grant(ctx context.Context) (signed string, err error) {
	if g := u.direct.grant.Load(); g != nil && time.Since(g.at) < renewGrant {
		return g.signed, nil
	}
	at := time.Now()
	if signed, err = u.client.GrantCopy(ctx, u.from.remote.Stored, u.to.Node); err == nil {
		u.direct.grant.Store(&copyGrant{signed, at})
	}
	return signed, err
}
