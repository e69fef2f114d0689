package srcnet

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

var errNoArea = errors.New("staging needs the UUID of the site's storage area; its operator finds it in site capabilities")

// job is what is remembered of a request to stage data. The service only says how it goes.
type job struct {
	id      string
	data    service.DID
	element string
	session string
}

// String writes a job as others know it.
func (j job) String() string {
	return url.Values{"job": {j.id}, "scope": {j.data.Scope}, "name": {j.data.Name}, "element": {j.element}, "session": {j.session}}.Encode()
}

func parseJob(text string) (job, error) {
	values, err := url.ParseQuery(text)
	j := job{values.Get("job"), service.DID{Scope: values.Get("scope"), Name: values.Get("name")}, values.Get("element"), values.Get("session")}
	if err != nil || j.id == "" || !j.data.Usable() {
		return job{}, fmt.Errorf("%.200q is no job of staging data", text)
	}
	return j, nil
}

// Bring implements catalogue.Bringer. The service makes a job of each request, and the second finds
// the data in their place.
func (c *Client) Bring(ctx context.Context, d ivoa.DataResource, to catalogue.Destination, as catalogue.Tokens) (string, error) {
	asked, err := c.asked(d)
	if err != nil {
		return "", err
	}
	area, err := c.area(to.Element)
	if err != nil {
		return "", err
	}
	q := url.Values{"to_storage_area_uuid": {area}, "lifetime": {strconv.FormatInt(max(1, to.Seconds), 10)}}
	if c.Approach != "" {
		q.Set("approach", c.Approach)
	}
	type item struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
	}
	var made struct {
		Job string `json:"job_id"`
	}
	err = c.api.Ask(ctx, as, service.Request{Method: http.MethodPost, Path: "data/stage", Query: q, Body: []item{{asked.Scope, asked.Name}}}, &made)
	switch {
	case service.Refused(err).Status == http.StatusNotFound:
		return "", catalogue.Unknown("%s doesn't know %s", c.api.Title(), asked)
	case err != nil:
		return "", err
	case made.Job == "":
		return "", fmt.Errorf("%s doesn't say which job stages %s", c.api.Title(), asked)
	}
	return job{made.Job, asked, to.Element, to.Session.String()}.String(), nil
}

// state is how a job goes. While it works it has a status, and at its end it may have a state instead.
type state struct {
	Status string          `json:"status"`
	State  string          `json:"state"`
	Info   json.RawMessage `json:"info"`
	Error  string          `json:"error_message"`
	Detail string          `json:"detail"`
}

// Look implements catalogue.Bringer.
func (c *Client) Look(ctx context.Context, name string, as catalogue.Tokens) (catalogue.Progress, error) {
	j, err := parseJob(name)
	if err != nil {
		return catalogue.Progress{}, err
	}
	var s state
	err = c.api.Ask(ctx, as, service.Request{Method: http.MethodGet, Path: "data/stage/" + url.PathEscape(j.id)}, &s)
	if service.Refused(err).Status == http.StatusNotFound {
		return catalogue.Progress{Failed: true, Message: "the service has lost the staging request"}, nil
	}
	if err != nil {
		return catalogue.Progress{}, err
	}
	p := s.progress()
	if p.Done && c.Staged != "" {
		p.Files, err = c.staged(ctx, j, as)
	}
	return p, err
}

func (s state) progress() catalogue.Progress {
	var info string
	_ = json.Unmarshal(s.Info, &info) // else it isn't for people
	p := catalogue.Progress{Message: text.Line(cmp.Or(s.Error, info, s.Detail), 300)}
	switch word := strings.ToUpper(cmp.Or(s.State, s.Status)); {
	case word == "READY" || word == "SUCCESS":
		p.Done, p.Part = true, 1
	case slices.Contains([]string{"ERROR", "FAILED", "FAILURE", "REVOKED"}, word):
		p.Failed, p.Message = true, cmp.Or(p.Message, "the service doesn't say why")
	default: // some say how many files of how many
		var done, all int
		if n, _ := fmt.Sscanf(info, "%d/%d", &done, &all); n == 2 && done >= 0 && done <= all && all > 0 {
			p.Part = float64(done) / float64(all)
		}
	}
	return p
}

// staged lists the files of a job where the site has put them.
func (c *Client) staged(ctx context.Context, j job, as catalogue.Tokens) (found []ivoa.FoundFile, err error) {
	files, err := c.files(ctx, j.data, as)
	for _, f := range files {
		u, err := url.Parse(c.Staged)
		if err != nil {
			return nil, errors.New("the URL for staged data is invalid")
		}
		u.Path = strings.NewReplacer("{namespace}", f.Scope, "{name}", f.Name, "{session}", j.session).Replace(u.Path)
		u.RawPath = ""
		copies := []ivoa.FoundCopy{{Element: j.element, Location: u.String()}}
		found = append(found, ivoa.FoundFile{Name: f.NameIn(j.data, copies), Size: f.bytes, Checksums: f.sums, Copies: copies})
	}
	return found, err
}

// Release implements catalogue.Bringer. Staged data go when their time is over: the service can't be
// told that it is earlier.
func (c *Client) Release(context.Context, string, catalogue.Tokens) error { return nil }
