package config

import (
	"path/filepath"
	"slices"
	"strings"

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

func (k checker) userDirectory(c *Config) {
	const key = "executor.slurm.userDirectory"
	s := c.Executor.Slurm
	if s.UserDirectory == "" {
		return
	}
	k.want(filepath.IsAbs(s.UserDirectory) && filepath.Clean(s.UserDirectory) == s.UserDirectory && strings.Contains(s.UserDirectory, "{login}"), key,
		"must be an absolute path with {login}, as /scratch/{login}/.starling is")
	k.want(!slices.Contains(c.Executors, "slurm"), key, "is for a separate executor, since a node must not use sudo: remove slurm from executors")
	k.want(c.Executor.Process.Bubblewrap != "never", "executor.process.bubblewrap", "must be always with %s, or a job could change all files of its login", key)
	k.want(c.Shared.Directory == "", "shared.directory", "can't be used with %s, since no login may enter it: remove it from the executor's configuration", key)
	k.want(slices.Contains([]string{"", "apptainer", "singularity"}, s.Containers), "executor.slurm.containers", "must be apptainer or singularity with %s", key)
	k.want(!s.Workflows, "executor.slurm.workflows", "must be false with %s", key)
	for _, dir := range slices.Concat(c.Executor.Process.Visible, s.ImageDirectories) {
		k.want(!exposesLogins(dir, s.UserDirectory), "executor.process.visible", "%s %s", dir, exposure)
	}
}

const exposure = "would show jobs the users' home directories, munge's socket or executor.slurm.userDirectory, by which they could leave their sandbox"

// exposesLogins reports whether a directory has a usual place of those, or any user's directory for copies.
func exposesLogins(dir, userDirectory string) bool {
	isMunges := func(own string) bool { return holds(dir, own) || holds(own, dir) }
	if holds(dir, "/home") || isMunges("/run/munge") || isMunges("/var/run/munge") {
		return true
	}
	patterns := strings.Split(strings.ReplaceAll(userDirectory, "{login}", "*"), "/")
	for i, name := range strings.Split(filepath.Clean(dir), "/") {
		if i == len(patterns) {
			break
		}
		if matches, _ := filepath.Match(patterns[i], name); !matches {
			return false
		}
	}
	return true
}

func (k checker) asUserStore(c *Config, key string, s Store) {
	if !s.AsUser {
		return
	}
	userDirectory := c.Executor.Slurm.UserDirectory
	k.want(c.LocalUsers.IsSet() || userDirectory != "", key+".asUser", "needs localUsers at a node, or executor.slurm.userDirectory at an executor")
	k.want(s.S3 == Bucket{}, key+".asUser", "is for directories: a bucket can't be mounted")
	k.want(!s.Mount && !s.InPlace && !s.Removable, key+".asUser", "goes without mount, inPlace and removable: the rights of each login decide. Remove those keys")
	k.want(userDirectory == "" || s.Directory == "" || !exposesLogins(s.Directory, userDirectory), key+".directory", "%s %s", s.Directory, exposure)
}
