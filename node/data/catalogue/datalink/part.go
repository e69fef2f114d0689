package datalink

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/web"
)

// maxCutouts is how many files one request may have cut: each takes a request during the look-up.
const maxCutouts = 1000

// part finds a part of the data: a file for each of their files that has something of it.
func (c *Catalogue) part(ctx context.Context, tops []*page, wanted ivoa.Cutout, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	part, err := wanted.Read()
	if err != nil {
		return nil, catalogue.Unknown("%s", err)
	}
	cutouts, err := c.cutouts(ctx, tops, part, as)
	if err != nil {
		return nil, err
	}
	if len(cutouts) > maxCutouts {
		return nil, catalogue.Unknown("%s has %d files to cut, and a request can have %d: name fewer data", tops[0].host, len(cutouts), maxCutouts)
	}
	made := make([][]ivoa.FoundFile, len(cutouts))
	all, within := errgroup.WithContext(ctx)
	all.SetLimit(atOnce)
	for i, cut := range cutouts {
		all.Go(func() (err error) {
			if made[i], err = c.cut(within, cut, part, len(cutouts) > 1, as); errors.Is(err, errOutside) {
				return nil
			}
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return nil, err
	}
	files := slices.Concat(made...)
	if len(files) == 0 {
		return nil, errOutside
	}
	name(files)
	return files, nil
}

// cutouts finds the services for a part in each table, or else in the tables below it: ALMA has one for
// the content of each tar file.
func (c *Catalogue) cutouts(ctx context.Context, tops []*page, part ivoa.Part, as catalogue.Tokens) (all []cutout, err error) {
	pages := slices.Clone(tops)
	for _, top := range tops {
		if services, _ := top.sodas(); len(services) > 0 {
			continue
		}
		for _, at := range top.nested() {
			below, err := c.read(ctx, at, "", as)
			if err != nil {
				return nil, err
			}
			pages = append(pages, below)
		}
	}
	why := catalogue.Unknown("%s offers no cutouts of these data: leave out the cutout to read them whole", tops[0].host)
	for _, p := range pages {
		if err := p.problem(); err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(p.links, func(l link) bool { return l.is("cutout") && l.problem != "" }); i >= 0 {
			return nil, told(p.links[i].problem)
		}
		found, err := p.cutouts(part)
		if errors.Is(err, errOutside) {
			why = err
		} else if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	if len(all) == 0 {
		return nil, why
	}
	return all, nil
}

// nested are the URLs of the tables that say more of the data themselves.
func (p *page) nested() (all []string) {
	for _, service := range p.services {
		for _, row := range p.links {
			if row.service == service.ID && row.is("this") && implements(service, "datalink#links") {
				at := cutout{at: accessURL(service), fixed: fixedParameters(service, row)}.location()
				all = append(all, strings.TrimRight(at, "?&"))
			}
		}
	}
	return all
}

// cut finds the part of one file, which is one of several or the only one.
func (c *Catalogue) cut(ctx context.Context, cut cutout, part ivoa.Part, several bool, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	file := ivoa.FoundFile{Name: cmp.Or(cut.whole.Name, "cutout"), About: about(cut.whole.Size, cut.service, part)}
	if several && cut.whole.Name == "" {
		file.Name = fileName(cut.id())
	}
	locations := []string{cut.location()}
	if cut.async {
		var err error
		if locations, err = c.runJob(ctx, cut, as); err != nil {
			return nil, err
		}
	}
	var files []ivoa.FoundFile
	for _, location := range locations {
		size, err := c.try(ctx, location, as)
		if err != nil {
			return nil, err
		}
		file.Copies, file.About = []ivoa.FoundCopy{{Location: location}}, cmp.Or(size, file.About)
		files = append(files, file)
	}
	return files, nil
}

// tryTimeout is how long a service has to refuse a part. One that takes longer is making it.
const tryTimeout = 30 * time.Second

// try requests the first byte of a part, so that one which is empty or refused is a NO and no session
// that fails. The size is 0 where the service doesn't say.
func (c *Catalogue) try(ctx context.Context, location string, as catalogue.Tokens) (size int64, err error) {
	brief, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	resp, err := c.send(brief, location, "", http.Header{"Range": {"bytes=0-0"}}, as)
	if err != nil {
		return 0, ctx.Err() // it may answer when the part is fetched
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusNoContent:
		return 0, errOutside
	case http.StatusBadRequest, http.StatusNotFound, http.StatusUnprocessableEntity:
		return 0, catalogue.Unknown("%s refuses the cutout: %s", hostOf(location), reasonIn(resp))
	}
	return min(max(web.SizeOf(resp), 0), ivoa.LargestFile), nil
}

// reasonIn is the text of a refusal, or its status where it has none or is a page.
func reasonIn(resp *http.Response) string {
	body, _ := io.ReadAll(io.LimitReader(resp.Body, 4*mostSaid)) // half a reason is one too
	if said := strings.TrimSpace(string(body)); said != "" && !strings.HasPrefix(said, "<") {
		return text.Line(said, mostSaid)
	}
	return "it answers " + text.Line(resp.Status, mostSaid)
}
