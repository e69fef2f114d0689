package web

import (
	"slices"
	"strings"

	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/foreign"
	"starling/scheduling"
)

// Bounds of what a request can name.
const (
	maxSites = 256
	maxName  = 100 // bytes
)

// Asking reads the headers that say how a request is to be placed. Only peers name an offer set; the broker checks whose it is.
func (v *Context) Asking() (how offers.Asking, err error) {
	header := v.Request().Header
	if values := header[fanout.PlacementHeader]; len(values) > 1 || len(values) == 1 && len(values[0]) > maxName {
		return how, Invalid(fanout.PlacementHeader, "want the name of one policy")
	}
	how.Placement = header.Get(fanout.PlacementHeader)
	if how.Priority, err = scheduling.ParsePriority(strings.Join(header[fanout.PriorityHeader], ", ")); err != nil {
		return how, Invalid(fanout.PriorityHeader, err.Error())
	}
	if values := header[fanout.SiteHeader]; len(values) > 0 {
		if how.Sites, err = ParseSites(fanout.SiteHeader, strings.Join(values, ",")); err != nil {
			return how, err
		}
	}
	switch restart := strings.ToLower(strings.Join(header[fanout.RestartHeader], ", ")); restart {
	case "", "yes", "no":
		how.NoRestart = restart == "no"
	default:
		return how, Invalid(fanout.RestartHeader, "want yes or no")
	}
	switch share := strings.ToLower(strings.Join(header[fanout.ShareHeader], ", ")); share {
	case "", "none", "proposal":
		how.Share = share == "proposal"
	default:
		return how, Invalid(fanout.ShareHeader, "want proposal or none")
	}
	how.Forwarded = header.Get(foreign.ForwardedHeader) != ""
	if move := header.Get(fanout.MoveHeader); v.Peer != "" {
		how.Auto, how.Moving = move == fanout.MoveAuto, move == fanout.MoveNow
	}
	if set := header.Get(fanout.SetHeader); set != "" && v.Peer != "" {
		if how.For, err = identity.ParseUUID(set); err != nil {
			return how, Invalid(fanout.SetHeader, err.Error())
		}
	}
	return how, nil
}

// ParseSites reads the names of sites, separated by commas. Field is where they came from, for the error.
func ParseSites(field, text string) (sites []identity.NodeName, err error) {
	for name := range strings.SplitSeq(text, ",") {
		site := identity.NodeName(strings.TrimSpace(name))
		if site == "" || len(site) > maxName || len(sites) == maxSites {
			return nil, Invalid(field, "want the names of sites, separated by commas")
		}
		if !slices.Contains(sites, site) {
			sites = append(sites, site)
		}
	}
	return sites, nil
}
