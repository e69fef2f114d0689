package submission

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
)

// Chain is a set of jobs that share a directory of this machine.
type Chain struct {
	// Jobs are their ids, each after those that it follows.
	Jobs []string

	client  *client.Client
	sources upload.Sources
}

// ownRun follows an array's id where each run of another array means the run of its own index.
const ownRun = "_{index}"

// NewChain returns an empty chain.
func NewChain(a *cli.App) (*Chain, error) {
	c, err := a.Connect()
	sources, _ := sourcesOf(a)
	return &Chain{client: c, sources: sources}, err
}

// maxHops bounds the way from a run or a rerun to the job that was submitted here.
const maxHops = 4

// Workdir returns the directory of this machine that a job was submitted with, or "".
func (c *Chain) Workdir(ctx context.Context, s *ivoa.Session) (dir string, err error) {
	for range maxHops {
		id, err := identity.ParseJobID(s.UUID())
		if err != nil || c.sources.Dir == "" {
			return "", err
		}
		origin := cmp.Or(s.RerunOf, s.PartOf)
		if dir, err = c.sources.Workdir(id.Session); dir != "" || err != nil || origin == "" {
			return dir, err
		}
		if s, err = c.client.Session(ctx, origin); err != nil {
			return "", unlessNotFound(err)
		}
	}
	return "", nil
}

func unlessNotFound(err error) error {
	if client.NotFound(err) {
		return nil
	}
	return err
}

// Add adds a job, after those whose directory it has inherited.
func (c *Chain) Add(ctx context.Context, s *ivoa.Session) error {
	if s.Part != "" {
		return c.add(ctx, s.PartOf, "_"+s.Part)
	}
	return c.add(ctx, s.UUID(), "")
}

func (c *Chain) add(ctx context.Context, id, run string) error {
	layers, err := c.client.Layers(ctx, id)
	for _, job := range append(layers, id+run) {
		if job = strings.Replace(job, ownRun, run, 1); !slices.Contains(c.Jobs, job) {
			c.Jobs = append(c.Jobs, job)
		}
	}
	return err
}

// Synced reports whether a job's changes are in the directory already. Its user may have changed them since.
func (c *Chain) Synced(job string) bool {
	id, err := identity.ParseJobID(strings.TrimSuffix(job, ownRun))
	return err == nil && c.sources.Synced(id)
}

// AllSynced is Synced for several jobs.
func (c *Chain) AllSynced(jobs []string) bool {
	return !slices.ContainsFunc(jobs, func(job string) bool { return !c.Synced(job) })
}

// Leftovers returns what `run --sync` has kept in a directory although a job lacks it. If the job is synced, that is
// what it lacked at its end, and otherwise at its start.
func (c *Chain) Leftovers(dir, job string, synced bool) (leftovers []upload.Leftover) {
	id, err := identity.ParseJobID(strings.TrimSuffix(job, ownRun))
	if err != nil || c.sources.Dir == "" {
		return nil
	}
	if synced {
		leftovers = c.sources.Kept(id)
	} else if sources, err := c.sources.Load(id.Session); err == nil {
		leftovers = upload.WorkdirSource(sources).Omitted
	}
	return slices.DeleteFunc(leftovers, func(l upload.Leftover) bool { return !l.IsIn(dir) })
}

// leftoversOf returns what a job that follows some others must not get with its upload.
func (c *Chain) leftoversOf(dir string, jobs []string) (leftovers []upload.Leftover) {
	for _, job := range jobs {
		leftovers = append(leftovers, c.Leftovers(dir, job, c.Synced(job))...)
	}
	return leftovers
}

// MarkSynced notes that the changes of all jobs are in the directory, except for the deletions that are kept, by job.
func (c *Chain) MarkSynced(kept map[string][]upload.Leftover) (err error) {
	for _, job := range c.Jobs {
		if id, wrong := identity.ParseJobID(job); wrong == nil && c.sources.Dir != "" {
			err = errors.Join(err, c.sources.MarkSynced(id, kept[job]))
		}
	}
	return err
}
