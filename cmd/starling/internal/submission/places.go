package submission

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/request"
)

// expandPlaces replaces short spellings in --data, --each and --output, as home:table.csv, by their locations.
func (q *Request) expandPlaces(ctx context.Context, a *cli.App) error {
	e := expander{app: a}
	for i, typed := range q.Wish.Data {
		if _, err := os.Lstat(typed); err == nil || !place.IsShort(typed) { // a local file of that name comes first
			continue
		}
		short, mount := cutMount(typed)
		location, err := e.location(ctx, "--data", short)
		if err != nil {
			return err
		}
		q.Wish.Data[i] = location + mount
	}
	if err := q.expandEach(ctx, &e); err != nil {
		return err
	}
	if place.IsShort(q.Wish.UnlessExists) {
		location, err := e.location(ctx, "--unless-exists", q.Wish.UnlessExists)
		if err != nil {
			return err
		}
		q.Wish.UnlessExists = location
	}
	for i, typed := range q.Wish.Outputs {
		if place.IsShort(typed) {
			return cli.Usage("--output: specify which directory or file to send there, as in --output results=%s", typed)
		}
		if dir, short, _ := strings.Cut(typed, "="); place.IsShort(short) {
			location, err := e.location(ctx, "--output", short)
			if err != nil {
				return err
			}
			q.Wish.Outputs[i] = dir + "=" + location
		}
	}
	return nil
}

// cutMount cuts :/path off a short spelling, whose own colon isn't that.
func cutMount(typed string) (short, mount string) {
	if at := strings.LastIndex(typed, ":/"); at > strings.IndexByte(typed, ':') {
		return typed[:at], typed[at:]
	}
	return typed, ""
}

// expander asks the node once who it is.
type expander struct {
	app *cli.App
	who *client.Who
	own string // the name of the user's own node, if that has answered
}

// location returns the URL of a short place, for the text of a flag.
func (e *expander) location(ctx context.Context, flag, short string) (string, error) {
	p, err := e.place(ctx, flag, short)
	if err != nil {
		return "", err
	}
	if p.Store == ivoa.StoreProposal && e.who.Proposal == "" {
		return "", errNoPayer(flag, short)
	}
	scheme, rest, _ := strings.Cut(p.Location().Unredacted(), "://")
	return scheme + "://" + strings.ReplaceAll(request.KeepPlaceholders(rest, short), ":/", "%3A/"), nil // nothing may look like a mount path
}

// place completes a short place with the user's own node.
func (e *expander) place(ctx context.Context, flag, short string) (place.Place, error) {
	p, _, err := place.Parse(short)
	if err != nil {
		return p, cli.Usage("%s %s: %v", flag, short, err)
	}
	if e.who == nil || p.Node == "" && e.own == "" {
		c, err := e.app.Connect()
		if err != nil {
			return p, err
		}
		if e.who, err = c.Whoami(ctx); err != nil {
			return p, err
		}
		if c.Current() == c.Base {
			e.own = e.who.Node
		} else if p.Node == "" {
			return p, fmt.Errorf("%s %s is at your own node, which is unreachable; for another site, write %s@SITE:PATH", flag, short, p.Store)
		}
	}
	p.Node = cmp.Or(p.Node, e.own)
	return p, nil
}

func errNoPayer(flag, short string) error {
	return cli.Usage("%s %s: a job uses the home of the proposal that pays for it; add --proposal NAME", flag, short)
}
