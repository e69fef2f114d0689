package digest

import (
	"starling/federation/identity"
	"starling/scheduling/bandwidth"
)

// Transfers is the model of how data come to the node's site. It costs some
// microseconds for each link, and is good for as long as the slow part is.
func (s *Slow) Transfers(node identity.NodeName) *bandwidth.Model {
	site := bandwidth.Default()
	site.Node = string(node)
	if s == nil {
		return bandwidth.New(site)
	}
	for _, e := range s.Elements[:min(len(s.Elements), bandwidth.MaxElements)] {
		site.Elements = append(site.Elements, bandwidth.Element{Name: e.Name, Host: e.Host, Rate: bandwidth.Rate(e.Bandwidth)})
	}
	for _, l := range s.Links[:min(len(s.Links), bandwidth.MaxLinks)] {
		site.Links = append(site.Links, bandwidth.Link{Source: l.Source, Rate: bandwidth.Rate(l.Bandwidth), Samples: l.Samples})
	}
	return bandwidth.New(site)
}
