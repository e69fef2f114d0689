package catalogue

import (
	"slices"

	"starling/api/ivoa"
)

// Bringer is the service that is asked to bring a piece of data to this site, the first that knows
// them; false: there is none. A nil Finder has none.
func (f *Finder) Bringer(d ivoa.DataResource) (by Named, found bool) {
	return f.bringer(func(c Named) bool { return c.Knows(d) })
}

// BringerCalled is the service that has a name, if it brings data.
func (f *Finder) BringerCalled(name string) (by Named, found bool) {
	return f.bringer(func(c Named) bool { return c.Name == name })
}

// Services are the URLs of the catalogues that may know any of the data. A nil Finder has none.
func (f *Finder) Services(data []ivoa.DataResource) (urls []string) {
	if f == nil {
		return nil
	}
	for _, c := range f.Catalogues {
		if slices.ContainsFunc(data, c.Knows) {
			urls = append(urls, c.URL)
		}
	}
	return urls
}

func (f *Finder) bringer(is func(Named) bool) (by Named, found bool) {
	if f == nil {
		return by, false
	}
	i := slices.IndexFunc(f.Catalogues, func(c Named) bool {
		_, brings := c.Catalogue.(Bringer)
		return brings && c.BringTo != "" && is(c)
	})
	if i < 0 {
		return by, false
	}
	return f.Catalogues[i], true
}
