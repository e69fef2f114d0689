package files

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"starling/node/data/transfer"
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

// sendDirectly has the target's node fetch a file from the source's. If that fails, the way through this machine resumes
// what has arrived, or says what is wrong.
func (u *uploader) sendDirectly(ctx context.Context, e tree.Entry, position *transfer.Position) error {
	from := u.from.remote.Stored
	if from.Node == u.to.Node || u.direct.failed.Load() {
		return errors.ErrUnsupported
	}
	grant, err := u.grant(ctx)
	if err != nil {
		return err
	}
	if from.Directory() {
		from.Path += e.Path
	}
	return u.client.Pull(ctx, from, u.placeOf(e), e, grant, position)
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
