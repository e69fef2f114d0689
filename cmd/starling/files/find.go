package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"starling/cmd/starling/internal/display"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/federation/text"
	"starling/node/data/tree"
)

// placesHelp ends the help of these commands.
const placesHelp = `

Write a remote path in one of these forms:
  home:PATH          in your home at the node that you ask
  proposal:PATH      in your proposal's home at that node (see --proposal)
  STORE:PATH         in a store of that node
  home@NODE:PATH     at another node; likewise proposal@NODE and STORE@NODE
  trash:PATH         expired files of your home; likewise proposal-trash:PATH
  session:JOB/PATH   among the results of a job that has ended; read-only
  starling://NODE/STORE/PATH

The last part of PATH may contain the wildcards *, ? and [a-z]. Put quotes around a
path that has wildcards, as in 'home:*.fits'.`

// remotePlaces reads arguments that must all be in stores.
func remotePlaces(args []string) ([]place.Place, error) {
	var places []place.Place
	for _, typed := range args {
		p, remote, err := place.Parse(typed)
		if err != nil {
			return nil, cli.Usage("%s: %v", typed, err)
		}
		if !remote && strings.Contains(typed, "@*:") {
			return nil, cli.Usage("%s: name one site in place of the *; `starling ls %s` shows which have it", typed, display.ShellWord(typed))
		}
		if !remote {
			return nil, cli.Usage("%q names no home or store; write home:%s", typed, tree.Printable(typed))
		}
		places = append(places, p)
	}
	return places, nil
}

// failedAt names the place of an error. A refusal becomes plain text: it is the user's to put right, and needs no trace for an operator.
func failedAt(p place.Place, err error) error {
	name := strings.TrimSuffix(p.String(), ":")
	refused, is := errors.AsType[*client.Problem](err)
	switch {
	case is && refused.Field == client.ProposalHeader:
		return fmt.Errorf("%s: you are not a member of this proposal; `starling whoami` lists yours", name)
	case is && refused.Status == http.StatusNotFound && !client.NoSuchFile(err) && mayBeScope(p):
		return cli.Advised{Remedy: refused.Remedy, Text: fmt.Sprintf("%s: %v; `starling ls --stores` lists yours\n"+
			"a catalogue can't be listed, but `starling data %s:NAME` finds a dataset by its name", name, err, p.Store)}
	case is && refused.Status < http.StatusInternalServerError && !isBusy(err):
		return cli.Advised{Text: name + ": " + err.Error(), Remedy: refused.Remedy}
	}
	return fmt.Errorf("%s: %w", name, err)
}

// mayBeScope reports whether a place is spelled as a catalogue's SCOPE:NAME is.
func mayBeScope(p place.Place) bool {
	return p.Node == "" && !isJob(p) && !place.IsShort(p.String()) && !strings.HasSuffix(p.Store, "trash")
}

// found is something that exists in a store.
type found struct {
	at place.Place // with a slash at the end of a directory's path
	client.StoredFile
}

func (f found) name() string { return f.at.Name() }

var errNoSuchFile = errors.New("no such file or directory")

// find returns what is at a place, or else all that matches its last name as a shell's pattern would.
func find(ctx context.Context, a *cli.App, c *client.Client, typed place.Place) ([]found, error) {
	p, err := resolveJob(ctx, a, c, typed)
	if err != nil {
		return nil, failedAt(p, err)
	}
	all, err := findStored(ctx, c, p)
	if !isJob(typed) || !errors.Is(err, errNoSuchFile) {
		return all, err
	}
	job, path, _ := strings.Cut(p.Path, "/")
	all, otherErr := findStored(ctx, c, p.With(job+"/"+ivoa.OtherSpelling(path, ivoa.AnyStart)))
	if errors.Is(otherErr, errNoSuchFile) {
		return nil, err
	}
	return all, otherErr
}

func findStored(ctx context.Context, c *client.Client, p place.Place) ([]found, error) {
	file, err := c.Stat(ctx, p.Stored)
	switch {
	case err == nil:
		if file.IsDirectory() {
			p = p.AsDirectory()
		}
		return []found{{p, file}}, nil
	case !client.NoSuchFile(err):
		return nil, failedAt(p, err)
	}
	matches, err := match(ctx, c, p)
	if len(matches) == 0 && (err == nil || client.NotFound(err)) { // the store exists, so the pattern's directory is missing
		err = nothingAt(p)
	}
	if err != nil {
		return nil, failedAt(p, err)
	}
	return matches, nil
}

// loneBrackets are brackets around one ordinary character. Nobody needs them in a pattern, but files' names have them.
var loneBrackets = text.Pattern(`\[([^*?[])\]`)

// strictly is a finder for commands that take files away. It doesn't take a missing im[1].fits for a pattern that
// matches im1.fits.
func (find finder) strictly(p place.Place) ([]found, error) {
	all, err := find(p)
	plain := loneBrackets().ReplaceAllString(p.Name(), "$1")
	if len(all) == 1 && plain != p.Name() && all[0].name() == plain {
		return nil, fmt.Errorf("%s: %w; if you mean %s, write that name", p, errNoSuchFile, tree.Printable(plain))
	}
	return all, err
}

// nothingAt is the error for a place that names no file.
func nothingAt(p place.Place) error {
	switch dir, _ := tree.Split(p.Bare()); {
	case strings.ContainsAny(dir, "*?"): // rm -f must not ignore this: the files that were meant are still there
		return errors.New("only the last name in a path may contain wildcards")
	case p.Store == ivoa.StoreProposal && p.Node == "": // a colleague may have used another node
		return fmt.Errorf("%w at this node; write proposal@NODE:PATH for the proposal's home at another node", errNoSuchFile)
	}
	return errNoSuchFile
}

func isJob(p place.Place) bool { return p.Store+":" == ivoa.ResultsPrefix && p.Node == "" }

// resolveJob turns session:JOB/PATH, as --data takes it, into a place at the job's site. Other places stay as they are.
func resolveJob(ctx context.Context, a *cli.App, c *client.Client, p place.Place) (place.Place, error) {
	if !isJob(p) {
		return p, nil
	}
	name, _, _ := strings.Cut(p.Path, "/")
	job, err := c.Find(ctx, name)
	if err != nil || name == "" || job.ID == "" {
		return p, cmp.Or(err, errors.New("there is no such job; `starling jobs` lists yours"))
	}
	a.SayWhich(job)
	session, err := c.Session(ctx, job.ID)
	if err != nil {
		return p, err
	}
	if lost := session.ResultsGone(); lost != "" {
		return p, errors.New(lost)
	}
	if session.Array != nil {
		return p, fmt.Errorf("an array's results belong to its runs; use `starling files %s`", name)
	}
	p.Stored = ivoa.Stored{Node: session.Row().Site, Store: ivoa.StoreSessions, Path: job.ID + p.Path[len(name):]}
	return p, nil
}

func match(ctx context.Context, c *client.Client, p place.Place) (matches []found, err error) {
	dir, pattern := tree.Split(p.Bare())
	if !strings.ContainsAny(pattern, "*?[") {
		return nil, nil
	}
	files, err := c.List(ctx, p.With(dir).AsDirectory().Stored)
	for _, file := range files {
		one := found{p.With(file.Place().Path), file}
		if fits, _ := ivoa.MatchName(pattern, one.name()); fits && (file.IsDirectory() || !p.Directory()) {
			matches = append(matches, one)
		}
	}
	return matches, err
}
