package daemon

import (
	"slices"
	"strings"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/config"
)

// maxAlternates bounds the nodes that a client tries. Without a network, each costs it a timeout.
const maxAlternates = 8

// peerURLs lists the other members that are in one of some states, in the order of those.
func peerURLs(c config.Config, members []wire.Member, states ...string) (urls []string) {
	for _, state := range states {
		for _, m := range members {
			if m.State != state {
				continue
			}
			if url, usable := audienceOf(c, members, identity.NodeName(m.Name)); usable {
				urls = append(urls, strings.TrimRight(url, "/"))
			}
		}
	}
	return urls
}

// peers are the nodes whose users may fail over to this one. One that was stopped has left gossip, but is still a member.
func (t *trust) peers() []string {
	members := slices.DeleteFunc(t.members(), func(m wire.Member) bool { return m.Role == "gone" })
	return peerURLs(t.options.Config, members, "alive", "dead", "left", "unknown")
}

// alternates are the nodes at which a caller may continue when this one is unreachable. Staff and managers get none:
// a site that had their token could use their roles here (promise 17).
func (t *trust) alternates(caller identity.Caller) []string {
	isUser := slices.Equal(caller.Roles, []identity.Role{identity.RoleUser}) && len(caller.Managed) == 0
	if !t.options.Config.Dev && !(t.now.Load().failover && isUser) {
		return nil
	}
	urls := t.peers()
	return urls[:min(len(urls), maxAlternates)]
}
