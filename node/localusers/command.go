package localusers

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"starling/federation/text"
)

const (
	commandTimeout = 5 * time.Second
	// answerTTL spares the site's directory service a request for each run of an array.
	answerTTL  = 10 * time.Second
	maxAnswers = 10_000
	// maxComplaint is how much of the command's error output is logged, in bytes.
	maxComplaint = 500
)

// command is localUsers.command.
type command struct {
	argv    []string
	answers *lru.Cache[string, answer]
	running singleflight.Group
	failing atomic.Bool
}

type answer struct {
	entries entries
	at      time.Time
}

func newCommand(argv []string) *command {
	answers, _ := lru.New[string, answer](maxAnswers) // it refuses only a size below 1
	return &command{argv: argv, answers: answers}
}

func (c *command) read(ctx context.Context, user, proposal string) (entries, error) {
	question := user + "\x00" + proposal
	if kept, found := c.answers.Get(question); found && time.Since(kept.at) < answerTTL {
		return kept.entries, nil
	}
	result, err, _ := c.running.Do(question, func() (any, error) {
		found, err := c.run(context.WithoutCancel(ctx), user, proposal) // others may wait for it too
		c.failing.Store(err != nil)
		if err == nil {
			c.answers.Add(question, answer{found, time.Now()})
		}
		return found, err
	})
	return result.(entries), err
}

func (c *command) run(ctx context.Context, user, proposal string) (entries, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.argv[0], c.argv[1:]...)
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/bin:/bin", "STARLING_USER=" + user, "STARLING_PROPOSAL=" + proposal}
	cmd.WaitDelay = time.Second
	printed, err := cmd.Output()
	switch failed, hasExited := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%s has taken more than %s", c.argv[0], commandTimeout)
	case hasExited:
		return nil, fmt.Errorf("%s: %w: %s", c.argv[0], err, text.Line(string(failed.Stderr), maxComplaint))
	case err != nil:
		return nil, err
	}
	return parse("the output of "+c.argv[0], printed)
}

func (c *command) trouble() string {
	if _, err := exec.LookPath(c.argv[0]); err != nil {
		return "localUsers.command: " + errors.Unwrap(err).Error()
	}
	if c.failing.Load() {
		return "the last call of localUsers.command has failed; the node's log has its error"
	}
	return ""
}
