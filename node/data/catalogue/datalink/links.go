package datalink

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"starling/federation/outbound"
	"starling/federation/text"
	"starling/node/data/catalogue"
)

const (
	// mostBytes is the largest table that is read. A row has about 400 bytes.
	mostBytes = 64 << 20
	// mostTables is how many tables may lead to each other.
	mostTables = 3
	// mostSaid is how much of an archive's words is shown, in bytes.
	mostSaid = 300
)

// page is what an archive says of a piece of data.
type page struct {
	host     string
	links    []link
	services []*voResource
}

// link is a row of a table of links, with what it has in its columns.
type link struct {
	id, url, service, problem, semantics, media string
	bytes                                       int64
	column                                      func(name string) string
}

// follow reads a table of links, and the one that it may lead to.
func (c *Catalogue) follow(ctx context.Context, at, id string, as catalogue.Tokens) (*page, error) {
	for range mostTables {
		p, err := c.read(ctx, at, id, as)
		if err != nil {
			return nil, err
		}
		next := ""
		for _, l := range p.links {
			if l.is("this") && isLinks(l.media) && l.url != "" {
				next = l.url
			}
		}
		if next == "" {
			return p, nil
		}
		at, id = next, ""
	}
	return nil, fmt.Errorf("the tables of links at %s are nested too deeply", hostOf(at))
}

func hostOf(at string) string {
	u, err := url.Parse(at)
	if err != nil {
		return "a URL that is none"
	}
	return u.Host
}

// read asks for one table.
func (c *Catalogue) read(ctx context.Context, at, id string, as catalogue.Tokens) (*page, error) {
	resp, err := c.send(ctx, at, "", nil, as)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	document, err := readVOTable(resp.Body, c.maxBytes)
	p := &page{host: hostOf(at)}
	if err == nil {
		p.add(document, id)
	}
	switch {
	case len(p.links) > 0: // some say in a table what is wrong, with any status
		return p, nil
	case resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusGone:
		return nil, catalogue.Unknown("%s knows no such data", p.host)
	case resp.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s answers %d when it is asked for its links", p.host, resp.StatusCode)
	case err != nil:
		return nil, fmt.Errorf("%s has sent no table of links: %w", p.host, outbound.Plain(err))
	}
	return nil, catalogue.Unknown("%s has no links for these data%s", p.host, statusOf(document))
}

// statusOf is what a document says of its query.
func statusOf(document *voTable) string {
	for _, r := range document.Resources {
		for _, info := range r.Infos {
			if strings.EqualFold(info.Name, "QUERY_STATUS") && strings.EqualFold(info.Value, "ERROR") && info.Text != "" {
				return ": " + text.Line(info.Text, mostSaid)
			}
		}
	}
	return ""
}

// add takes the links and the services out of a document. Where it has those of several identifiers,
// only the one that was asked for counts.
func (p *page) add(document *voTable, id string) {
	for _, r := range document.Resources {
		if strings.EqualFold(r.Utype, "adhoc:service") || r.Param("", "accessURL") != nil {
			p.services = append(p.services, r)
		}
		for _, table := range r.Tables {
			if table.Column("semantics") < 0 || table.Column("access_url") < 0 {
				continue
			}
			for row := range table.Rows {
				cell := func(name string) string { return table.Text(row, name) }
				l := link{id: cell("ID"), url: cell("access_url"), service: cell("service_def"), problem: cell("error_message"),
					semantics: cell("semantics"), media: cell("content_type"), column: cell}
				l.bytes, _ = strconv.ParseInt(cell("content_length"), 10, 64) // else it doesn't say
				p.links = append(p.links, l)
			}
		}
	}
	var asked []link
	for _, l := range p.links {
		if l.id == id {
			asked = append(asked, l)
		}
	}
	if len(asked) > 0 {
		p.links = asked
	}
}

// is reports whether a link has a meaning, which may be written as a whole URI.
func (l link) is(meaning string) bool {
	_, last, found := strings.Cut(l.semantics, "#")
	return found && strings.EqualFold(last, meaning)
}

// problem is what the archive says instead of giving the data.
func (p *page) problem() error {
	for _, l := range p.links {
		if l.problem != "" && (l.is("this") || l.is("error") || l.semantics == "") { // CASDA has #error
			return told(l.problem)
		}
	}
	return nil
}

// told is an archive's error, in its own words. DataLink has a few that they begin with.
func told(problem string) error {
	said := text.Line(problem, mostSaid)
	if strings.HasPrefix(said, "NotFoundFault") || strings.HasPrefix(said, "UsageFault") {
		return catalogue.Unknown("their archive says: %s", said)
	}
	return fmt.Errorf("their archive says: %s", said)
}
