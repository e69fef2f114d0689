package setup

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"strings"

	"starling/cmd/starling/internal/cli"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/config"
	"starling/node/config/unit"
)

// answers are what a site says of itself, by flags or when it is asked.
type answers struct {
	name, url           string
	issuer, client      string
	users, operators    string
	proposals, proofs   string
	managers            string
	payer, personalUse  string
	certificate, key    string
	advertise, capacity string
	shared, slurm       string
	proxied, start      bool
}

// The ports by which nodes reach each other.
const (
	gossipPort = "7734"
	raftPort   = "7735"
)

// plainPath matches the paths that need no escapes in the configuration of a proxy.
var plainPath = text.Pattern(`^(?:/\w[\w.-]*)*/*$`)

// publicURL reads the URL of a node, as people type it: a host alone will do.
func publicURL(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "https" || u.RawQuery+u.Fragment != "" || u.User != nil:
		return nil, fmt.Errorf("%q is not the URL of a node; write it as https://broker.example.org", text)
	case net.ParseIP(u.Hostname()) != nil && net.ParseIP(u.Hostname()).IsUnspecified():
		return nil, fmt.Errorf("%s is no address by which anybody could reach the node", u.Hostname())
	case !plainPath().MatchString(u.EscapedPath()):
		return nil, fmt.Errorf("the path of %q may have only names of letters, digits, and - _ . within them, as https://example.org/starling has", text)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	return u, nil
}

func checkName(text string) error { return identity.NodeName(text).Validate() }

func checkURL(text string) error {
	_, err := publicURL(text)
	return err
}

func checkIssuer(text string) error {
	if u, err := url.Parse(text); err != nil || u.Scheme != "https" || u.Host == "" {
		return fmt.Errorf("%q is not the URL of an issuer; write it as https://iam.example.org/", text)
	}
	return nil
}

func checkProposals(text string) error {
	if text != "" && strings.Count(text, unit.Placeholder) != 1 {
		return fmt.Errorf("%q must have %s once, where the proposal's name is: ska/proposals/%[2]s", text, unit.Placeholder)
	}
	return nil
}

func checkShared(text string) error {
	if text != "" && (!filepath.IsAbs(text) || filepath.Clean(text) != text || strings.ContainsAny(text, " \t\n\"'\\%")) { // units name it too
		return fmt.Errorf("%q must be an absolute path without spaces, quotes, %% or a slash at its end, as /lustre/starling is", text)
	}
	return nil
}

func checkProofs(text string) error { return either(text, "on", "off") }

func checkSlurm(text string) error { return either(text, "yes", "no") }

func checkPayer(text string) error { return either(text, "proposal", "personal") }

func checkPersonalUse(text string) error { return either(text, "unlimited", "allocated") }

func either(text, one, other string) error {
	if text != "" && text != one && text != other {
		return fmt.Errorf("%q is neither %s nor %s", text, one, other)
	}
	return nil
}

// check finds what is wrong with the answers, by the flag that gives each.
func (a answers) check() error {
	for _, one := range []struct {
		flag, text string
		check      func(string) error
	}{
		{"--name", a.name, checkName}, {"--url", a.url, checkURL}, {"--issuer", a.issuer, checkIssuer}, {"--proposals", a.proposals, checkProposals},
		{"--proofs", a.proofs, checkProofs}, {"--shared", a.shared, checkShared}, {"--managers", a.managers, checkProposals},
		{"--payer", a.payer, checkPayer}, {"--personal-use", a.personalUse, checkPersonalUse}, {"--slurm", a.slurm, checkSlurm},
	} {
		if err := one.check(one.text); err != nil {
			return cli.Usage("%s: %v", one.flag, err)
		}
	}
	_, err := a.resources()
	return err
}

// backend is that of the site's executor.
func (a answers) backend() string {
	if a.hasSlurm() {
		return "slurm"
	}
	return "process"
}

func (a answers) hasSlurm() bool { return a.slurm == "yes" }

// resources is the capacity, read as `starling executor` will read it: a mistake would keep it from
// starting, when everything else is written.
func (a answers) resources() (config.Capacity, error) {
	if a.capacity == "" {
		return config.Capacity{}, nil
	}
	amounts, err := config.CapacityFlags("--capacity", a.capacity)
	if err != nil {
		return config.Capacity{}, cli.Usage("%v", err)
	}
	c, err := config.Load(config.Sources{Flags: amounts})
	if err != nil {
		return config.Capacity{}, cli.Usage("%v", err)
	}
	return c.Capacity, nil
}

// role is the rule that gives a role to a group, or to user:NAME.
func role(role, who string) config.RoleRule {
	if name, user := strings.CutPrefix(who, "user:"); user {
		return config.RoleRule{Role: role, User: name}
	}
	return config.RoleRule{Role: role, Group: who}
}

// private reports whether a host has an address that nodes connect to only where they are told so.
func private(addresses []netip.Addr) bool {
	for _, address := range addresses {
		if address = address.Unmap(); address.IsPrivate() || address.IsLoopback() {
			return true
		}
	}
	return false
}
