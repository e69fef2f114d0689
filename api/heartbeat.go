package api

import (
	"io"
	"starling/api/internal/web"
	"time"
)

// heartbeat is what a long request sends before its answer, so that no proxy takes it for dead.
type heartbeat struct {
	interval time.Duration
	text     func() string
}

// spaces is the heartbeat that leaves a JSON answer valid.
func spaces() heartbeat { return heartbeat{5 * time.Second, func() string { return " " }} }

// during calls work, and reports whether that took so long that an answer of a media type has begun.
func (h heartbeat) during(v *web.Context, media string, work func()) (begun bool) {
	ended, result := make(chan struct{}), make(chan bool)
	go func() {
		out, tick, sent := &web.PatientWriter{Context: v}, time.NewTicker(h.interval), false
		defer tick.Stop()
		for {
			select {
			case <-ended:
				result <- sent
				return
			case <-tick.C:
			}
			if !sent {
				out.BeginStream(media)
			}
			sent = true
			_, _ = io.WriteString(out, h.text()) // a client that has gone ends the request's context
			_ = out.FlushError()
		}
	}()
	defer func() {
		close(ended)
		begun = <-result
	}()
	work()
	return
}
