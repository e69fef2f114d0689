package datalink

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/catalogue"
	"starling/federation/text"
)

// inputs is the group of the parameters that a service takes.
const inputs = "inputParams"

// cut is a part of the data, at the URL where the archive's service makes it.
func (p *page) cut(part ivoa.Part, files []ivoa.FoundFile) (ivoa.FoundFile, error) {
	service := p.soda()
	if service == nil {
		return ivoa.FoundFile{}, catalogue.Unknown("%s cuts no parts out of these data: without cutout, all of them are read", p.host)
	}
	at, err := url.Parse(service.Param("", "accessURL").Value)
	if err != nil || at.Host == "" || at.User != nil {
		return ivoa.FoundFile{}, catalogue.Unknown("%s gives no URL of the service that cuts parts out of these data", p.host)
	}
	query, err := p.parameters(service, part)
	if err != nil {
		return ivoa.FoundFile{}, err
	}
	if at.RawQuery != "" {
		at.RawQuery += "&"
	}
	at.RawQuery += query
	at.Fragment = ""
	file := ivoa.FoundFile{Name: "cutout", Copies: []ivoa.FoundCopy{{Location: at.String()}}}
	if len(files) == 1 {
		file.Name = nameOf(files[0].Copies[0].Location)
		file.About = about(files[0].Size, service, part)
	}
	return file, nil
}

// soda finds the service that cuts parts out at once; nil: there is none.
func (p *page) soda() *voResource {
	for _, r := range p.services {
		at, standard := r.Param("", "accessURL"), r.Param("", "standardID")
		if at == nil || at.Value == "" {
			continue
		}
		if standard != nil && strings.Contains(strings.ToLower(standard.Value), "std/soda#sync") || strings.EqualFold(r.ID, "soda-sync") || strings.EqualFold(r.Name, "soda-sync") {
			return r
		}
	}
	return nil
}

// parameters writes what the service is to be asked.
func (p *page) parameters(service *voResource, part ivoa.Part) (string, error) {
	var all []string
	add := func(name, value string) { all = append(all, escape(name)+"="+escape(value)) }
	anything := !slices.ContainsFunc(service.Params, func(p *voParam) bool { return isPart(p.Name) }) // it describes nothing
	takes := func(name string) bool { return anything || service.Param(inputs, name) != nil }
	for _, given := range service.Params { // by the service itself, or by the row that names it
		value := given.Value
		if given.Ref != "" {
			value = p.value(service.ID, given.Ref)
		}
		if strings.EqualFold(given.Group, inputs) && value != "" && !isPart(given.Name) {
			add(given.Name, value)
		}
	}
	refuse := func(what string) (string, error) {
		return "", catalogue.Unknown("%s cuts these data by other parameters than %s", p.host, what)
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
		case intervalShare(service, interval.name, interval.ends) == 0:
			p := service.Param(inputs, interval.name)
			return "", catalogue.Unknown("the data have nothing of this %s: they cover %s", strings.ToLower(interval.name), text.Line(strings.TrimSpace(p.Min+" "+p.Max), mostSaid))
		}
		add(interval.name, numbers(interval.ends))
	}
	if len(part.Pol) > 0 && !takes("POL") {
		return refuse("pol")
	}
	for _, pol := range part.Pol {
		add("POL", pol)
	}
	return strings.Join(all, "&"), nil
}

// isPart reports whether a parameter says which part is wanted.
func isPart(name string) bool {
	switch strings.ToUpper(name) {
	case "POS", "CIRCLE", "POLYGON", "BAND", "TIME", "POL":
		return true
	}
	return false
}

// value is what the row has in a column that names a service.
func (p *page) value(service, column string) string {
	for _, l := range p.links {
		if l.service == service && service != "" {
			return l.column(column)
		}
	}
	for _, l := range p.links {
		if value := l.column(column); value != "" {
			return value
		}
	}
	return ""
}

// numbers writes them as SODA has them.
func numbers(all []float64) string {
	words := make([]string, len(all))
	for i, n := range all {
		words[i] = strconv.FormatFloat(n, 'g', -1, 64)
	}
	return strings.Join(words, " ")
}
