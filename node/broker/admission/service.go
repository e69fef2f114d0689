// Package admission accepts what users submit in one step: plain jobs, arrays, jobs that wait for others, and reruns.
// It reads their timings, lists their files, and points their inputs at the results of earlier jobs. The controllers
// arrays and dependencies call it again to build the request of each run, and of a job whose turn has come.
package admission

import (
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/dispatch"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/site"
)

// Service admits jobs.
type Service struct {
	*site.Node
	audit    *audit.Service
	billing  *billing.Service
	dispatch *dispatch.Service
	offers   *offers.Service
	sessions *sessions.Service
	// names are those of the arrays that are leaving out what is done. Two at once would each miss the other.
	names site.Claims
}

// New returns a service.
func New(node *site.Node, audit *audit.Service, billing *billing.Service, dispatch *dispatch.Service, offers *offers.Service, sessions *sessions.Service) *Service {
	return &Service{Node: node, audit: audit, billing: billing, dispatch: dispatch, offers: offers, sessions: sessions}
}
