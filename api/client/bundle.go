package client

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
)

// bundledJob is what a node has sent of a job in a bundle. Whatever it lacks is asked for by itself.
type bundledJob struct {
	List    *Results          `json:"list"`
	Content map[string][]byte `json:"content"`
}

// The bounds of EachJob. A node passes 64 requests of one user on to others at a time.
const (
	// JobsAtOnce is how many jobs are worked on at a time.
	JobsAtOnce = 32
	// pagesAhead is for how many pages of jobs the bundles are fetched at a time, and sitesAtOnce from how many sites for each.
	pagesAhead  = 8
	sitesAtOnce = 4
)

// EachJob calls work for many jobs at a time, and then use for each in their order, until that fails. Both get a client
// that already has the small parts (wire.PartList…) of the job, if its node could bundle them.
func EachJob[T any](ctx context.Context, c *Client, jobs []*ivoa.Session, parts []string,
	work func(context.Context, *Client, *ivoa.Session) T, use func(*Client, *ivoa.Session, T) error) error {
	return InOrder(ctx, slices.Collect(slices.Chunk(jobs, wire.MaxBundled)), pagesAhead,
		func(ctx context.Context, page []*ivoa.Session) *Client { return c.withBundles(ctx, page, parts) },
		func(page []*ivoa.Session, c *Client) error {
			return InOrder(ctx, page, JobsAtOnce,
				func(ctx context.Context, job *ivoa.Session) T { return work(ctx, c, job) },
				func(job *ivoa.Session, result T) error { return use(c, job, result) })
		})
}

// withBundles returns a client that answers from the bundles of some jobs, one of each site.
func (c *Client) withBundles(ctx context.Context, jobs []*ivoa.Session, parts []string) *Client {
	bySite := map[string][]string{}
	for _, job := range jobs {
		if _, err := identity.ParseUUID(job.UUID()); err == nil { // else it is a run that has never started
			site := job.Row().Site
			bySite[site] = append(bySite[site], job.UUID())
		}
	}
	groups := slices.Collect(maps.Values(bySite))
	answers := make([]map[string]bundledJob, len(groups))
	var asking errgroup.Group
	asking.SetLimit(sitesAtOnce)
	for i, ids := range groups {
		asking.Go(func() error {
			answers[i] = c.bundle(ctx, ids, parts)
			return nil
		})
	}
	_ = asking.Wait() // none fails
	with := *c
	with.bundled = map[string]bundledJob{}
	for i, ids := range groups {
		for _, id := range ids {
			with.bundled[id] = answers[i][id]
		}
	}
	return &with
}

// bundle returns nothing after an error, as at an older node. The requests for single jobs meet any that matters.
func (c *Client) bundle(ctx context.Context, ids, parts []string) map[string]bundledJob {
	var answer struct {
		Jobs map[string]bundledJob `json:"jobs"`
	}
	query := url.Values{wire.BundleParts: {strings.Join(parts, ",")}, wire.BundleWith: {strings.Join(ids[1:], ",")}}
	if c.getJSON(ctx, sessionPath(ids[0])+"/bundle", query, &answer) != nil {
		return nil
	}
	return answer.Jobs
}

// bundledResults returns the results of a job's last attempt, if a bundle has them.
func (c *Client) bundledResults(id string) *Results {
	job := c.bundled[id]
	if job.List == nil || job.List.Open || job.List.Next != "" { // a bundle has only lists that are final and whole
		return nil
	}
	r := *job.List
	r.Client, r.session, r.content = c, id, job.Content
	return &r
}

// openBundled opens content of a bundle from an offset on.
func openBundled(content []byte, offset int64) io.ReadCloser {
	return io.NopCloser(bytes.NewReader(content[min(offset, int64(len(content))):]))
}
