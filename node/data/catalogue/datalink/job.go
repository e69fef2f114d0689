package datalink

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/federation/backoff"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/web"
)

// job is an asynchronous cutout, as the Universal Worker Service (UWS) describes it.
type job struct {
	XMLName    xml.Name `xml:"job"`
	Phase      string   `xml:"phase"`
	Error      string   `xml:"errorSummary>message"`
	Parameters []struct {
		ID    string `xml:"id,attr"`
		Value string `xml:",chardata"`
	} `xml:"parameters>parameter"`
	Results []struct {
		ID   string `xml:"id,attr"`
		Href string `xml:"href,attr"`
	} `xml:"results>result"`

	url string
}

const (
	maxJobBytes = 1 << 20
	// A job is polled after pauses that grow. CASDA's own client polls every 20 s.
	firstPoll, lastPoll = 100 * time.Millisecond, 20 * time.Second
)

// runJob has a service make a part, waits for that, and returns the URLs of the results.
func (c *Catalogue) runJob(ctx context.Context, cut cutout, as catalogue.Tokens) ([]string, error) {
	j, err := c.askJob(ctx, cut.at, cut.query(), as)
	if err != nil {
		return nil, err
	}
	// DaCHS ignores parameters that come later, and CASDA's client sends only the identifier first.
	// A job without them would deliver the whole file.
	if !j.has(cut.part) {
		if err := c.post(ctx, j.url+"/parameters", strings.Join(cut.part, "&"), as); err != nil {
			return nil, err
		}
	}
	if err := c.post(ctx, j.url+"/phase", "PHASE=RUN", as); err != nil {
		return nil, err
	}
	at, polls := j.url, backoff.Backoff{Min: firstPoll, Max: lastPoll}
	for polls.Wait(ctx) {
		if j, err = c.askJob(ctx, at, "", as); err != nil {
			return nil, err
		}
		switch phase := strings.TrimSpace(j.Phase); phase {
		case "COMPLETED":
			return c.results(ctx, j, as)
		case "ERROR", "ABORTED", "ARCHIVED", "HELD":
			return nil, fmt.Errorf("%s has not made the cutout: %s", hostOf(at), text.Line(cmp.Or(strings.TrimSpace(j.Error), "its job is "+phase+", without a reason: does the cutout lie outside of the data?"), mostSaid))
		}
	}
	return nil, ctx.Err()
}

// askJob reads a job, or creates one by posting a form: the service redirects to it.
func (c *Catalogue) askJob(ctx context.Context, at, form string, as catalogue.Tokens) (*job, error) {
	resp, err := c.send(ctx, at, form, nil, as)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s refuses the job for the cutout: %s", hostOf(at), reasonIn(resp))
	}
	found := *resp.Request.URL
	found.RawQuery = ""
	j := &job{url: strings.TrimRight(found.String(), "/")}
	if err := xml.NewDecoder(io.LimitReader(resp.Body, maxJobBytes)).Decode(j); err != nil {
		return nil, fmt.Errorf("%s answers with no job for the cutout: %w", hostOf(at), err)
	}
	return j, nil
}

// post changes a job.
func (c *Catalogue) post(ctx context.Context, at, form string, as catalogue.Tokens) error {
	resp, err := c.send(ctx, at, form, nil, as)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s refuses the job for the cutout: %s", hostOf(at), reasonIn(resp))
	}
	return nil
}

// has reports whether a job lists all of some parameters. DaCHS has them in one, as a Python dictionary.
func (j *job) has(parameters []string) bool {
	listed := ""
	for _, p := range j.Parameters {
		listed += strings.ToUpper("'" + p.ID + "'" + p.Value)
	}
	return !slices.ContainsFunc(parameters, func(parameter string) bool {
		name, _, _ := strings.Cut(parameter, "=")
		return !strings.Contains(listed, "'"+name+"'")
	})
}

// results are the URLs of the files that a job has made.
func (c *Catalogue) results(ctx context.Context, j *job, as catalogue.Tokens) (all []string, err error) {
	for _, r := range j.Results {
		at := r.Href
		if !web.Serves(at) { // CASDA encodes the whole URL
			at, _ = url.PathUnescape(at)
		}
		u, err := url.Parse(at)
		switch {
		case strings.HasSuffix(r.ID, ".checksum"): // CASDA's, beside each file
		case err != nil || !web.Serves(at) || u.User != nil:
			return nil, fmt.Errorf("%s gives no URL of the cutout that can be fetched", hostOf(j.url))
		default:
			// DaCHS names a URL that it then forbids, and serves the result below the job.
			if below := j.url + "/results/" + url.PathEscape(r.ID); !c.serves(ctx, at, as) && c.serves(ctx, below, as) {
				at = below
			}
			all = append(all, at)
		}
	}
	if len(all) == 0 {
		return nil, errOutside
	}
	return all, nil
}

func (c *Catalogue) serves(ctx context.Context, location string, as catalogue.Tokens) bool {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	_, err := c.web.Peek(ctx, location, as)
	return err == nil
}
