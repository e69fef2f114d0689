package sessions

import (
	"context"
	"sync"

	"starling/accounting"
	"starling/api/client"
	"starling/api/ivoa"
)

// endReader reads what the summary of an ended job needs, all in one round trip.
type endReader struct {
	client  *client.Client
	id      string
	summary bool // false: only the session is wanted

	once    sync.Once
	reading sync.WaitGroup
	// These are set when wait returns. The last two stay nil after an error.
	session  *ivoa.Session
	err      error
	attempts []accounting.HistoryEntry // the newest first
	results  *client.Results
}

// begin starts to read, unless it has already.
func (r *endReader) begin(ctx context.Context) {
	r.once.Do(func() {
		r.reading.Go(func() { r.session, r.err = r.client.Session(ctx, r.id) })
		if r.summary {
			r.reading.Go(func() { r.attempts, _ = attemptsOf(ctx, r.client, r.id) })
			r.reading.Go(func() { r.results, _ = r.client.Results(ctx, r.id, "") })
		}
	})
}

// wait returns the session when all is read.
func (r *endReader) wait(ctx context.Context) (*ivoa.Session, error) {
	r.begin(ctx)
	r.reading.Wait()
	return r.session, r.err
}

func attemptsOf(ctx context.Context, c *client.Client, id string) ([]accounting.HistoryEntry, error) {
	page, err := c.History(ctx, client.HistoryFilter{Session: id}, true)
	if err != nil {
		return nil, err
	}
	return page.History, nil
}

// lastHasEnded reports whether the record has the end of the newest of some attempts.
func lastHasEnded(attempts []accounting.HistoryEntry) bool {
	return len(attempts) > 0 && !(attempts[0].Ended.IsZero() && attempts[0].Stalled.IsZero())
}
