package cli

import (
	"context"
	"time"

	"starling/cmd/starling/internal/display"
	"starling/federation/backoff"
)

// AwaitLookUp repeats a call for as long as that names a pending look-up of data, and tells the user
// what she is waiting for. The node bounds how long a look-up takes.
func (a *App) AwaitLookUp(ctx context.Context, call func() (pending string, err error)) error {
	pauses := backoff.Backoff{Min: 250 * time.Millisecond, Max: 2 * time.Second}
	for told := false; ; told = true {
		pending, err := call()
		if pending == "" {
			return err
		}
		if !told {
			Say(a.Err, "%s; waiting for it (Ctrl-C to stop waiting)", display.Clean(pending))
		}
		if !pauses.Wait(ctx) {
			return ctx.Err()
		}
	}
}
