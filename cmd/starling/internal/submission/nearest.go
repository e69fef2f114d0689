package submission

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/federation/identity"
	"starling/node/data/tree"
)

// FindHere returns the job that a user means who is about to change its directory. Each field has steps of the same
// names, so a name means the newest job of the directory that she is in.
func (c *Chain) FindHere(ctx context.Context, a *cli.App, typed string) (*ivoa.Session, error) {
	found, err := a.FindQuietly(ctx, c.client, typed)
	if err != nil {
		return nil, err
	}
	s, err := c.client.Session(ctx, found.ID)
	if err != nil || found.Name == "" {
		return s, err
	}
	dir, err := c.Workdir(ctx, s)
	if err != nil {
		return nil, err
	}
	if below, inside := request.Within(dir, "."); dir == "" || inside && below == "." {
		a.SayWhich(found)
		return s, nil
	}
	run := strings.TrimSuffix("_"+s.Part, "_")
	newest, err := c.newestByDirectory(ctx, strings.TrimSuffix(found.Name, run))
	if err != nil {
		return nil, err
	}
	nearest := ""
	for other := range newest {
		if isIn(other) && len(other) > len(nearest) {
			nearest = other
		}
	}
	if nearest != "" && nearest != dir {
		cli.Say(a.Err, "%s is job %s, the newest of that name submitted from %s", found.Name, newest[nearest]+run, nearest)
		return c.client.Session(ctx, newest[nearest]+run)
	}
	if nearest == "" && (len(newest) > 1 || c.inAnotherProject(dir)) {
		return nil, fmt.Errorf("job %s was submitted from %s, not from this directory: change to that directory, or use the job's id, %s", found.Name, dir, s.UUID())
	}
	a.SayWhich(found)
	return s, nil
}

// isIn reports whether the current directory is dir, or below it.
func isIn(dir string) bool {
	_, inside := request.Within(dir, ".")
	return dir != "" && inside
}

// newestByDirectory returns, for each directory of this machine, the id of the user's newest job of a name.
func (c *Chain) newestByDirectory(ctx context.Context, name string) (map[string]string, error) {
	who, err := c.client.Whoami(ctx)
	if err != nil {
		return nil, err
	}
	list, err := c.client.Sessions(ctx, client.SessionFilter{Name: name, Owner: who.User, Phases: client.Names(client.Ran), Limit: 1000}, true)
	if err != nil {
		return nil, err
	}
	newest := map[string]string{}
	for _, s := range slices.Backward(list.Sessions) {
		dir, err := c.Workdir(ctx, s)
		if err != nil {
			return nil, err
		}
		newest[dir] = s.UUID()
	}
	delete(newest, "")
	return newest, nil
}

// inAnotherProject reports whether the user is in the directory of some job, and dir lies outside of that.
func (c *Chain) inAnotherProject(dir string) bool {
	files, _ := fs.Glob(os.DirFS(c.sources.Dir), "*/*.json") // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool {
		job, _ := identity.ParseUUID(strings.TrimSuffix(path.Base(file), ".json"))
		project, _ := c.sources.Workdir(job) // a file that can't be read names none
		return !tree.Within(dir, project) && isIn(project)
	})
}
