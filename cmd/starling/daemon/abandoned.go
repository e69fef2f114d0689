package daemon

import (
	"context"
	"errors"
	"log/slog"
)

// abandoned reports whether a line's error only says that the caller has gone away, as a browser
// does whenever its user opens another page. No operator has to act on such a line.
func abandoned(ctx context.Context, line slog.Record) (found bool) {
	if !errors.Is(ctx.Err(), context.Canceled) {
		return false
	}
	line.Attrs(func(a slog.Attr) bool {
		err, _ := a.Value.Any().(error)
		found = errors.Is(err, context.Canceled)
		return !found
	})
	return found
}
