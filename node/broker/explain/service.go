// Package explain tells why: what the site's policy makes of a request, what became of a
// session, and what it waited for.
//
// Tell builds a session's explanation from stored facts alone: its trail, the recorded reasons
// for waiting (store.Wait), its attempts, and the node's outages. It reads no clock. It says what
// it doesn't know, and names other sessions only to a caller who may see them.
package explain

import (
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/record"
	"starling/node/site"
)

// Service explains.
type Service struct {
	*site.Node
	booking  *booking.Service
	record   *record.Service
	offers   *offers.Service
	sessions *sessions.Service
}

// New returns a service.
func New(node *site.Node, booking *booking.Service, record *record.Service, offers *offers.Service, sessions *sessions.Service) *Service {
	return &Service{Node: node, booking: booking, record: record, offers: offers, sessions: sessions}
}
