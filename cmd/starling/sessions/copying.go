package sessions

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// streams are where a session's standard output and standard error are copied to.
type streams struct {
	out, err io.WriteCloser
	// restarts, if not nil, is told why a program that has run waits again.
	restarts func(why string)
	// completes, if not nil, is called when the job has completed. Its output may still be on its way.
	completes func()
	// redirected is out, if that is to hold one attempt.
	redirected *redirected
}

// besideLine are our own standard output and standard error, on which line is shown too.
func besideLine(a *cli.App, line *display.Progress) *streams {
	to := &streams{out: unclosed{a.Out}, err: line.Through(a.Err)}
	if a.OutWidth > 0 && line.Terminal() {
		to.out = line.Through(a.Out)
	}
	return to
}

// unclosed is a writer that stays open.
type unclosed struct{ io.Writer }

func (unclosed) Close() error { return nil }

// copying copies what a session prints while it runs.
type copying struct {
	client *client.Client
	id     string
	to     *streams // nil: nothing is copied

	copies []*outputCopy
	ended  atomic.Bool // the job has
}

// outputCopy is the copy of one output.
type outputCopy struct {
	moving
	cancel context.CancelFunc
	done   chan struct{}
	err    error // once it is done
}

// consider begins to copy as soon as there can be something to copy.
func (c *copying) consider(ctx context.Context, phase ivoa.SessionPhase) {
	c.ended.Store(client.Terminal(phase))
	if phase == ivoa.SessionCompleted && c.to != nil && c.to.completes != nil {
		c.to.completes()
	}
	runs := phase == ivoa.SessionRunning || phase == ivoa.SessionReleasing ||
		phase == ivoa.SessionCompleted || phase == ivoa.SessionFailed
	if c.to == nil {
		return
	}
	waits := c.to.redirected != nil && c.to.redirected.waits
	if runs && c.copies == nil {
		if !waits {
			c.begin(ctx, client.Stdout, c.to.out)
		}
		c.begin(ctx, client.Stderr, c.to.err)
	}
	if waits && client.Terminal(phase) && len(c.copies) == 1 {
		c.begin(ctx, client.Stdout, c.to.out)
	}
}

func (c *copying) begin(ctx context.Context, output string, to io.WriteCloser) {
	o := &outputCopy{moving: moving{to: to}, done: make(chan struct{})}
	ctx, o.cancel = context.WithCancel(ctx)
	c.copies = append(c.copies, o)
	go func() {
		defer close(o.done)
		defer to.Close()
		o.err = c.client.FollowOutput(ctx, c.id, output, o, c.ended.Load)
	}()
}

// finish waits until all has been copied, for as long as something comes.
func (c *copying) finish(patience time.Duration) error {
	for _, o := range c.copies {
		if err := o.finish(patience); err != nil {
			return err
		}
	}
	return nil
}

func (o *outputCopy) finish(patience time.Duration) error {
	var look <-chan time.Time // never, if patience has no end
	if patience > 0 {
		ticker := time.NewTicker(patience)
		defer ticker.Stop()
		look = ticker.C
	}
	for {
		select {
		case <-o.done:
			return o.err
		case <-look:
			if !o.moves() {
				return errors.New("the node stopped sending it before the end")
			}
		}
	}
}

func (c *copying) stop() {
	for _, o := range c.copies {
		o.cancel()
	}
	for _, o := range c.copies {
		<-o.done
	}
}
