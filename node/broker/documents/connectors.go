package documents

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/site"
	"starling/node/store"
)

// KindConnector is our kind of a connector to what runs in a session.
const KindConnector = "urn:starling:connector:endpoint-1.0"

// connectPath is where a connector is found at every node.
func connectPath(s *store.Session, name string) string {
	return site.SessionPath(s.ID) + "/connect/" + name + "/"
}

// Usable reports whether a connector of a session leads anywhere still.
func Usable(s *store.Session, c store.Connector) bool {
	return c.Closed == 0 && s.In(store.Executing)
}

// endpoints are a session's connectors to what runs in it.
func endpoints(s *store.Session) []ivoa.Connector {
	var list []ivoa.Connector
	for _, c := range s.Connectors {
		view := ivoa.Connector{
			Kind: KindConnector, Status: ivoa.ConnectorAvailable, Protocol: c.Protocol, Location: connectPath(s, c.Name),
		}
		if !Usable(s, c) {
			view.Status = ivoa.ConnectorFinished
		}
		if c.Protocol == despatch.ProtocolTCP { // not led through: who is in the site's network reaches it there
			view.Location = c.Origin
		}
		if c.URL != "" {
			view.Kind, view.Location = ivoa.KindPage, c.URL
		}
		list = append(list, view)
	}
	return list
}

// hidePages keeps the URL of a notebook on another service from all but its owner: whoever has it can run code there.
func hidePages(view *ivoa.Session) {
	view.Connectors = slices.DeleteFunc(view.Connectors, func(c ivoa.Connector) bool { return c.Kind == ivoa.KindPage })
}
