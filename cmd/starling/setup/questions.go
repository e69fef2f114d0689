package setup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"starling/cmd/starling/internal/cli"
)

// question is what a flag answers where it is given.
type question struct {
	flag, text string
	answer     *string
	usual      string // taken for an empty answer
	proposed   string // replaces usual at a terminal
	optional   bool
	check      func(string) error
	unless     func() bool // true: there is nothing to ask
}

// ask fills in the answers that no flag has given: those of somebody at a terminal, or the usual
// ones. What nobody can guess is missing elsewhere.
func ask(a *cli.App, ctx context.Context, questions []question) error {
	var missing []string
	person := cli.AtTerminal(a.In)
	lines := bufio.NewReader(io.LimitReader(cli.Interruptible(ctx, a.In), 64<<10))
	for _, q := range questions {
		if *q.answer != "" || q.unless != nil && q.unless() {
			continue
		}
		if !person {
			if *q.answer = q.usual; q.usual == "" && !q.optional {
				missing = append(missing, "--"+q.flag)
			}
			continue
		}
		if err := q.put(a.Err, lines); err != nil {
			fmt.Fprintln(a.Err)
			return err
		}
	}
	if len(missing) > 0 {
		return cli.Usage("missing: %s; or run this in a terminal, and it asks", strings.Join(missing, ", "))
	}
	return nil
}

// put asks until the answer will do.
func (q question) put(to io.Writer, lines *bufio.Reader) error {
	q.usual = cmp.Or(q.proposed, q.usual)
	usual := ""
	if q.usual != "" {
		usual = " [" + q.usual + "]"
	}
	for {
		fmt.Fprintf(to, "%s%s: ", q.text, usual)
		line, err := lines.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return errors.New("the answers ended; nothing was written")
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if line = strings.TrimSpace(line); line == "" {
			line = q.usual
		}
		if line == "" && !q.optional {
			continue
		}
		if line != "" && q.check != nil {
			if err := q.check(line); err != nil {
				fmt.Fprintln(to, "  "+err.Error())
				continue
			}
		}
		*q.answer = line
		return nil
	}
}
