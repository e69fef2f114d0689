package config

import (
	"path/filepath"
	"slices"

	"starling/api/despatch"
)

// LocalUsers maps users to their logins, and proposals to their accounts in Slurm.
type LocalUsers struct {
	// A file with the lines `user ID LOGIN` and `proposal ID ACCOUNT`. Changes count at once.
	Map string `key:"map" example:"/etc/starling/users.map"`
	// A program that prints those lines instead, for the ids in its variables STARLING_USER and
	// STARLING_PROPOSAL. If it fails, or takes more than 5 s, jobs wait.
	Command []string `key:"command" example:"[/usr/local/bin/find-login]"`
	// The login of all users who have none of their own. Default: they get a NO.
	Fallback string `key:"fallback" example:"srcguest"`
	// Whom that NO tells them to ask.
	Contact string `key:"contact" example:"hpc@example.org"`
	// Whether other sites may run programs under any of these logins, on their own word. Without it,
	// a node in a federation needs auth.delegation: exchange, and no auth.failover.
	TrustPeers bool `key:"trustPeers"`
}

// IsSet reports whether the site's jobs run under their users' logins.
func (l LocalUsers) IsSet() bool { return l.Map != "" || len(l.Command) > 0 }

const maxContact = 200

func (k checker) localUsers(c *Config) {
	l := c.LocalUsers
	if !l.IsSet() {
		k.want(l.Fallback+l.Contact == "" && !l.TrustPeers, "localUsers.map", "is missing: the other keys of localUsers need it, or localUsers.command")
		return
	}
	k.want(l.Map == "" || len(l.Command) == 0, "localUsers.command", "is given, and localUsers.map too: keep one")
	k.want(l.Map == "" || filepath.IsAbs(l.Map), "localUsers.map", "must be an absolute path")
	k.want(len(l.Command) == 0 || filepath.IsAbs(l.Command[0]), "localUsers.command", "must begin with the absolute path of a program")
	k.want(l.Fallback == "" || despatch.IsLogin(l.Fallback), "localUsers.fallback", "%q is not the name of a login", l.Fallback)
	k.want(len(l.Contact) <= maxContact, "localUsers.contact", "has more than %d bytes", maxContact)
	k.want(!slices.ContainsFunc(c.Executors, func(name string) bool { return name != "simulator" }), "executors",
		"must be empty with localUsers: only a separate executor runs jobs under their users' logins")
	if c.Federation.Alone() || l.TrustPeers {
		return
	}
	const risk = "with localUsers, or any other site could run programs under these logins. To accept that, set localUsers.trustPeers: true"
	k.want(c.Auth.Delegation == "exchange", "auth.delegation", "must be exchange %s", risk)
	k.want(!c.Auth.Failover, "auth.failover", "must be false %s", risk)
}
