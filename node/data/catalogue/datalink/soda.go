package datalink

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/catalogue"
)

// inputs is the group of the parameters that a service takes.
const inputs = "inputParams"

// cutout is a request to a SODA service for the part of one file.
type cutout struct {
	service *voResource
	// at is the URL of the service, and fixed and part are parameters: which file, and which part of it.
	at          string
	fixed, part []string
	async       bool
	// whole is the file that it is cut from; zero: the table doesn't say.
	whole ivoa.FoundFile
}

// query has all parameters.
func (c cutout) query() string { return strings.Join(slices.Concat(c.fixed, c.part), "&") }

// location is where a synchronous service makes the part.
func (c cutout) location() string {
	if strings.Contains(c.at, "?") {
		return c.at + "&" + c.query()
	}
	return c.at + "?" + c.query()
}

// id is the identifier of the file: ALMA has it in the URL of the service.
func (c cutout) id() string {
	_, query, _ := strings.Cut(c.location(), "?")
	values, _ := url.ParseQuery(query) // with those that can be read
	return cmp.Or(values.Get("ID"), values.Get("id"))
}

// errOutside says that a file has nothing of the part. Another file may.
var errOutside = catalogue.Unknown("the cutout lies outside of the data")

// cutouts are the requests for a part: one for each file that has a service. Files that the table
// shows to have nothing of the part are left out, and the error says so if that leaves none.
func (p *page) cutouts(part ivoa.Part) (all []cutout, err error) {
	services, async := p.sodas()
	files, _ := p.files() // a table may have nothing but services
	var outside error
	seen := map[string]bool{}
	for _, service := range services {
		at, err := url.Parse(service.Param("", "accessURL").Value)
		if err != nil || at.Host == "" || at.User != nil {
			return nil, catalogue.Unknown("%s gives no URL of a cutout service for these data", p.host)
		}
		at.Fragment = ""
		wanted, err := p.parameters(service, part)
		if errors.Is(err, errOutside) {
			outside = err
			continue
		} else if err != nil {
			return nil, err
		}
		for _, row := range p.rowsOf(service) {
			c := cutout{service: service, at: at.String(), fixed: fixedParameters(service, row), part: wanted, async: async}
			key := c.location()
			if c.id() != "" { // a second service with the same parameters is a mirror
				_, key, _ = strings.Cut(key, "?")
			}
			if !seen[key] {
				seen[key], c.whole = true, wholeOf(c.id(), files)
				all = append(all, c)
			}
		}
	}
	if len(all) == 0 {
		return nil, outside
	}
	return all, nil
}

// wholeOf finds the file that an identifier stands for.
func wholeOf(id string, files []ivoa.FoundFile) ivoa.FoundFile {
	for _, f := range files {
		if len(files) == 1 || f.Name == path.Base(id) {
			f.Name = cmp.Or(f.Name, nameOf(f.Copies[0].Location))
			return f
		}
	}
	return ivoa.FoundFile{}
}

// sodas finds the services that cut parts out: the synchronous ones, or else those that run jobs.
func (p *page) sodas() (services []*voResource, async bool) {
	var jobs []*voResource
	for _, r := range p.services {
		switch {
		case implements(r, "soda#sync"), accessURL(r) != "" && (strings.EqualFold(r.ID, "soda-sync") || strings.EqualFold(r.Name, "soda-sync")):
			services = append(services, r)
		case implements(r, "soda#async"):
			jobs = append(jobs, r)
		}
	}
	if len(services) > 0 {
		return services, false
	}
	// CASDA also stages whole files, and makes spectra, with services of this standard.
	cutting := slices.DeleteFunc(slices.Clone(jobs), func(r *voResource) bool {
		return !slices.ContainsFunc(p.links, func(l link) bool { return l.service == r.ID && l.is("cutout") })
	})
	if len(cutting) > 0 {
		return cutting, true
	}
	return slices.DeleteFunc(jobs, func(r *voResource) bool { return !describesParts(r) }), true
}

func accessURL(service *voResource) string {
	if at := service.Param("", "accessURL"); at != nil {
		return at.Value
	}
	return ""
}

// implements reports whether a service has a URL, and says that it follows a standard.
func implements(service *voResource, standard string) bool {
	id := service.Param("", "standardID")
	return id != nil && accessURL(service) != "" && strings.Contains(strings.ToLower(id.Value), "std/"+standard)
}

func describesParts(service *voResource) bool {
	return slices.ContainsFunc(service.Params, func(p *voParam) bool { return isPart(p.Name) })
}

// rowsOf are the rows that name a service, or else the first of the table.
func (p *page) rowsOf(service *voResource) (rows []link) {
	for _, l := range p.links {
		if l.service == service.ID && service.ID != "" {
			rows = append(rows, l)
		}
	}
	if len(rows) == 0 {
		return p.links[:1]
	}
	return rows
}

// fixedParameters are those whose values a service gives itself, or takes from a row.
func fixedParameters(service *voResource, row link) (all []string) {
	for _, given := range service.Params {
		value := given.Value
		if given.Ref != "" {
			value = row.column(given.Ref)
		}
		if strings.EqualFold(given.Group, inputs) && value != "" && !isPart(given.Name) {
			all = append(all, escape(given.Name)+"="+escape(value))
		}
	}
	return all
}

// parameters writes a part as a service takes it.
func (p *page) parameters(service *voResource, part ivoa.Part) (all []string, err error) {
	add := func(name, value string) { all = append(all, escape(name)+"="+escape(value)) }
	takes := func(name string) bool { return !describesParts(service) || service.Param(inputs, name) != nil }
	refuse := func(what string) ([]string, error) {
		return nil, catalogue.Unknown("%s cuts these data by other parameters than %s", p.host, what)
	}
	switch {
	case part.Shape == "":
	case takes("POS"):
		add("POS", part.Shape+" "+numbers(part.Sky))
	case part.Shape != "RANGE" && takes(part.Shape): // older services
		add(part.Shape, numbers(part.Sky))
	default:
		return refuse("pos with " + part.Shape)
	}
	for _, interval := range []struct {
		name string
		ends []float64
	}{{"BAND", part.Band}, {"TIME", part.Time}} {
		switch {
		case interval.ends == nil:
			continue
		case !takes(interval.name):
			return refuse(strings.ToLower(interval.name))
		case intervalShare(service, interval.name, interval.ends) == 0: // DaCHS would send the nearest plane
			p := service.Param(inputs, interval.name)
			return nil, fmt.Errorf("%w, which have nothing of this %s: they cover %s", errOutside, strings.ToLower(interval.name), text.Line(strings.TrimSpace(p.Min+" "+p.Max), mostSaid))
		}
		add(interval.name, numbers(interval.ends))
	}
	if len(part.Pol) > 0 && !takes("POL") {
		return refuse("pol")
	}
	for _, pol := range part.Pol {
		add("POL", pol)
	}
	return all, nil
}

// isPart reports whether a parameter says which part is wanted.
func isPart(name string) bool {
	switch strings.ToUpper(name) {
	case "POS", "CIRCLE", "POLYGON", "BAND", "TIME", "POL":
		return true
	}
	return false
}

// numbers writes them as SODA has them.
func numbers(all []float64) string {
	words := make([]string, len(all))
	for i, n := range all {
		words[i] = strconv.FormatFloat(n, 'g', -1, 64)
	}
	return strings.Join(words, " ")
}
