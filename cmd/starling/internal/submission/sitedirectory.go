package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/request"
)

// workdirVariable gives `starling sbatch` a directory at a site: [DIR=]PLACE, where DIR is its counterpart here.
const workdirVariable = "STARLING_WORKDIR"

// siteDirectory is a directory of a home or a store in which a job works.
type siteDirectory struct {
	client *client.Client
	at     ivoa.Stored
	typed  string
	// below is its subdirectory that stands for the current directory.
	below string
}

func namesPlace(typed string) bool {
	return place.IsShort(typed) || strings.HasPrefix(typed, ivoa.SchemeSent+"://")
}

// readWorkdirVariable takes the job's directory from the environment, if that names one.
func (q *Request) readWorkdirVariable(a *cli.App) error {
	typed := a.Getenv(workdirVariable)
	if typed == "" {
		return nil
	}
	for i := 0; i < len(typed) && !namesPlace(typed); i++ { // either side may have an = of its own
		if typed[i] == '=' && namesPlace(typed[i+1:]) {
			q.counterpart, typed = typed[:i], typed[i+1:]
		}
	}
	if !namesPlace(typed) {
		return cli.Usage("%s names no directory at a site: write home@SITE:PATH, or DIR=home@SITE:PATH", workdirVariable)
	}
	if _, inside := request.Within(cmp.Or(q.counterpart, "."), "."); q.counterpart != "" && (!inside || !filepath.IsAbs(q.counterpart)) {
		return cli.Usage("%s: %s must be the absolute path of the current directory, or of one above it", workdirVariable, q.counterpart)
	}
	q.Wish.Workdir = typed
	return nil
}

// findSiteDirectory notices that --workdir names a place. From then on Wish.Workdir is its counterpart here, which isn't sent.
func (q *Request) findSiteDirectory(ctx context.Context, a *cli.App) error {
	w := &q.Wish
	if info, err := os.Stat(w.Workdir); err == nil && info.IsDir() || !namesPlace(w.Workdir) {
		return nil
	}
	dir, err := (&expander{app: a}).place(ctx, "--workdir", w.Workdir)
	if err != nil {
		return err
	}
	namesColumn := q.table != "" && len(ivoa.Placeholders(w.Workdir)) > 0
	if ivoa.Varies(w.Workdir, true) || len(q.values) > 0 && ivoa.NamesValue(w.Workdir) || namesColumn {
		return cli.Usage("--workdir can't contain placeholders, since all runs share it: change to a run's directory in the command")
	}
	q.site = &siteDirectory{typed: w.Workdir}
	if q.site.client, err = a.Connect(); err != nil {
		return err
	}
	dir = place.Place{Stored: dir.Stored}.AsDirectory()
	w.Workdir, w.Chdir, q.site.at = cmp.Or(q.counterpart, "."), "", dir.Stored
	if below, _ := request.Within(w.Workdir, "."); q.counterpart != "" && below != "." {
		w.Chdir, q.site.below = below, below
	}
	w.Site = &request.SiteDirectory{
		Name: dir.String(), At: dir.Stored, Below: q.site.below,
		Has: func(names ...string) (map[string]bool, error) { return q.site.has(ctx, names) },
	}
	return nil
}

// checkPayer refuses a proposal's home if no proposal pays. Call it late, since a job script may name the payer.
func (d *siteDirectory) checkPayer(ctx context.Context) error {
	if d == nil || d.at.Store != ivoa.StoreProposal {
		return nil
	}
	who, err := d.client.Whoami(ctx)
	if err == nil && who.Proposal == "" {
		return errNoPayer("--workdir", d.typed)
	}
	return err
}

// parallelStats is how many names are looked up at a time: a shell may have expanded a pattern to thousands.
const parallelStats = 32

func (d *siteDirectory) has(ctx context.Context, names []string) (map[string]bool, error) {
	found := map[string]bool{}
	var mu sync.Mutex
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(parallelStats)
	for _, name := range names {
		calls.Go(func() error {
			_, err := d.client.Stat(ctx, d.file(name))
			switch status := statusOf(err); {
			case client.NoSuchFile(err), status == http.StatusConflict: // a path through a file
				return nil
			case err != nil && status != http.StatusForbidden: // such as for a link out of the store
				return d.errLookUp(name, err)
			}
			mu.Lock()
			defer mu.Unlock()
			found[name] = true
			return nil
		})
	}
	err := calls.Wait()
	return found, err
}

// statusOf is the HTTP status of a node's refusal, or 0.
func statusOf(err error) int {
	if refusal, is := errors.AsType[*client.Problem](err); is {
		return refusal.Status
	}
	return 0
}

func (d *siteDirectory) errLookUp(name string, err error) error {
	return fmt.Errorf("can't tell whether %s has %s: %w", place.Place{Stored: d.at}, name, err)
}

// file is the place of a name that is relative to the current directory.
func (d *siteDirectory) file(name string) ivoa.Stored {
	at := d.at
	at.Path = path.Join(at.Path, d.below, name)
	return at
}

// readSiteScript returns the text of a job script that lies only in the site's directory, or "".
func (q *Request) readSiteScript(ctx context.Context, name string) (string, error) {
	if q.site == nil || !filepath.IsLocal(name) {
		return "", nil
	}
	if err := q.site.checkPayer(ctx); err != nil {
		return "", err
	}
	at := q.site.file(name)
	f, err := q.site.client.Stat(ctx, at)
	if client.IsOnlyForJobs(err) && q.sbatch != nil {
		return "", cli.Usage("the #SBATCH lines of %s can't be read in %s, which only jobs can use: give a local copy of the script", name, q.Wish.Site.Name)
	}
	refusals := []int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusConflict}
	if err != nil && !slices.Contains(refusals, statusOf(err)) { // or its #SBATCH lines would be passed over
		return "", q.site.errLookUp(name, err)
	}
	if err != nil || f.IsDirectory() || f.Bytes > maxScript {
		return "", nil // it may be a program on the PATH, or be written by an earlier job
	}
	file := q.site.client.OpenStored(ctx, at)
	defer file.Close()
	body, err := io.ReadAll(io.LimitReader(file, maxScript))
	if text, _, _ := strings.Cut(string(body), "\x00"); err == nil && strings.HasPrefix(text, "#!") {
		q.Wish.Site.Script = path.Join(request.Workdir, q.site.below, name)
		return text, nil
	}
	return "", err
}

// mayBeSiteScript tells a file of the job's directory from a program on the PATH.
func mayBeSiteScript(command string) bool {
	return filepath.IsLocal(command) && (strings.Contains(command, "/") || request.Interpreters[filepath.Ext(command)] != "")
}

// restartOnlyIfAsked keeps a program from starting again by itself on files that it has half changed.
func (q *Request) restartOnlyIfAsked() {
	if q.site != nil && !q.options.Requeue && q.options.RetryWithMore+q.options.Retries == 0 {
		q.options.NoRestart = true
	}
}

// workAtSite checks the site's directory, and the flags that go with it.
func (q *Request) workAtSite(ctx context.Context, a *cli.App) error {
	name := q.Wish.Site.Name
	switch {
	case q.freshWorkdir:
		return cli.Usage("--fresh-workdir is for a local directory only; the job uses %s in place", name)
	case q.Downloads && len(q.Wish.Outputs) == 0:
		return cli.Usage("--download fetches only --output, since the job's files stay in %s; `starling cp -r %[1]s DIR` downloads those files", name)
	}
	q.restartOnlyIfAsked()
	at := q.site.file(".")
	if at.Path == "." {
		at.Path = ""
	}
	start, w := place.Place{Stored: at}, q.Wish
	switch f, err := q.site.client.Stat(ctx, at); { // the answer to the request explains any other error
	case client.NoSuchFile(err) && q.site.below != "":
		q.warn(a, "%s doesn't exist yet, and the job can't start without it: upload it with `starling cp -r`", start)
	case client.NoSuchFile(err) && len(slices.Concat(w.After, w.AfterAny, w.AfterEach)) > 0:
		q.warn(a, "%s doesn't exist yet: unless an earlier job creates it, this job starts in a new, empty directory", start)
	case client.NoSuchFile(err):
		q.warn(a, "%s doesn't exist: the job starts in a new, empty directory", start)
	case client.IsOnlyForJobs(err) && w.Script == "" && len(w.Command) > 0 && mayBeSiteScript(w.Command[0]):
		q.warn(a, "only jobs can read %s, so any #SBATCH or #STARLING lines in %s have no effect; give a local copy of the script, or flags", name, w.Command[0])
		if !strings.Contains(w.Command[0], "/") {
			q.warn(a, "%s is looked for on the PATH: if it lies in that directory, write ./%[1]s", w.Command[0])
		}
	case err == nil && !f.IsDirectory():
		return cli.Usage("--workdir: %s is no directory", start)
	case err == nil && f.Link != "":
		return cli.Usage("--workdir: %s is a link, which can't be mounted: name the directory that it leads to", start)
	}
	q.warnOfLinks(ctx, a)
	if q.sbatch == nil || q.counterpart != "" {
		return nil
	}
	here, _ := os.Getwd()
	here = filepath.Base(here)
	if atSite, _ := w.Site.Has(here); atSite[here] { // the job doesn't depend on this warning
		q.warn(a, "the job starts in %s, not in its subdirectory %s: if sbatch is called in subdirectories, set %s=DIR=%[1]s", name, here, workdirVariable)
	}
	return nil
}

// tellOfSiteDirectory says how a job that works in a site's directory differs from others.
func (q *Request) tellOfSiteDirectory(a *cli.App) {
	if q.site == nil || q.sbatch != nil || a.ForPrograms() {
		return
	}
	if a.ErrWidth > 0 && !a.Verbose {
		cli.Say(a.Err, "the job works in %s itself, not in a copy", q.Wish.Site.Name)
		return
	}
	restart := "once started, the job is restarted only with --requeue"
	if !q.options.NoRestart {
		restart = "if the job is restarted, it may find partly modified files"
	}
	cli.Say(a.Err, "the job works in %s itself, not in a copy, so the job stays at %s;\n%s;\nits provenance doesn't verify the directory's contents", q.Wish.Site.Name, q.site.at.Node, restart)
}

// SiteDirectoryOf returns the short spelling of the directory at a site in which a job works, or "".
func SiteDirectoryOf(s *ivoa.Session) string {
	if s.Compute == nil {
		return ""
	}
	for _, v := range s.Compute.Mounted().Volumes {
		v, is := v.(*ivoa.SimpleVolumeMount)
		if !is || v.Path != request.Workdir || v.Mode != ivoa.ReadWrite {
			continue
		}
		for _, d := range s.Data {
			if at, stored := ivoa.LocationOf(d).Stored(); stored && (v.Resource == d.Base().UUID() || v.Resource == d.Base().Name()) {
				return place.Place{Stored: at}.String()
			}
		}
	}
	return ""
}
