package setup

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"starling/api/auth"
	"starling/cmd/starling/internal/cli"
	"starling/federation/certificate"
	"starling/node/config"
)

// place is where a node has its files.
type place struct{ dir, data string }

func (p place) path(name string) string { return filepath.Join(p.dir, name) }

// planned is all that is going to be written.
type planned struct {
	files      []file
	selfSigned bool      // the certificate for clients
	trusted    string    // file that clients need to trust the node; "" for none
	authority  bool      // the CA is new
	expires    time.Time // the node's certificate
	proposals  bool      // users can charge some
	isPersonal bool      // members' jobs go to their own accounts by default, without a limit
	url        string
}

func (p *planned) add(path string, content []byte, secret bool, owner string) {
	p.files = append(p.files, file{certificate.File{Path: path, Content: content, Secret: secret}, owner})
}

// plan makes the keys, and the configuration that names them.
func plan(a *cli.App, ctx context.Context, s answers, at place, invited invitation) (planned, error) {
	var p planned
	node := site{Name: s.name, Dir: at.dir, Data: at.data, Join: invited.Join, Network: invited.Network, Issuers: invited.Issuers}
	if err := node.addresses(s); err != nil {
		return p, err
	}
	node.Proposals, node.Payer, node.Failover = invited.Proposals, invited.Payer, invited.Failover || invited.Name == ""
	node.NoProofs = s.proofs == "off"
	if s.proposals != "" {
		node.Proposals = []invitedProposals{{Group: s.proposals}}
	}
	node.Managers, node.RequireAllocation = invited.Managers, s.personalUse == "allocated"
	if s.managers != "" {
		node.Managers = []invitedProposals{{Group: s.managers}}
	}
	node.Payer = cmp.Or(map[string]string{"proposal": "only", "personal": "personal"}[s.payer], node.Payer)
	p.isPersonal = node.Payer != "only" && !node.RequireAllocation
	p.url, p.proposals = node.URL, len(node.Proposals) > 0
	if err := p.federation(a, s.name, at, invited); err != nil {
		return p, err
	}
	if err := p.tls(a, s, at); err != nil {
		return p, err
	}
	authority, err := a.CA()
	if err != nil {
		return p, err
	}
	if p.selfSigned {
		p.trusted = at.path("tls.pem")
	} else if len(authority) > 0 {
		p.trusted = at.path("trusted.pem")
		p.add(p.trusted, authority, false, "")
	}
	if err := p.executor(s, at, &node); err != nil {
		return p, err
	}
	if invited.Name == "" {
		node.Issuers = []invitedIssuer{{URL: s.issuer, ClientID: s.client, AllowPrivate: isPrivate(ctx, s.issuer), CA: string(authority)}}
		users := config.RoleRule{Role: "user", User: "*"}
		if s.users != "" {
			users = role("user", s.users)
		}
		invited.Users = []invitedRule{{Group: users.Group, User: users.User}}
	}
	for i, issuer := range node.Issuers {
		if issuer.CA == "" {
			continue
		}
		path := at.path(fmt.Sprintf("issuer-%d.pem", i+1))
		p.add(path, []byte(issuer.CA), false, "")
		node.Issuers[i].CA = path
	}
	if err := node.rules(invited.Users, s.operators); err != nil {
		return p, err
	}
	text, err := node.configuration()
	p.add(at.path(siteFile), text, false, "")
	return p, err
}

// rules says who may do what.
func (s *site) rules(users []invitedRule, operators string) error {
	var rules []config.RoleRule
	for _, r := range users {
		rules = append(rules, config.RoleRule{Role: "user", Group: r.Group, Capability: r.Capability, User: r.User, Issuer: r.Issuer})
	}
	if operators != "" {
		rules = append(rules, role("operator", operators))
	}
	for _, rule := range rules {
		text, err := ruleText(rule)
		if err != nil {
			return err
		}
		s.Roles = append(s.Roles, text)
	}
	return nil
}

// federation adds the keys between nodes: those of the invitation, or new ones with a CA.
func (p *planned) federation(a *cli.App, name string, at place, invited invitation) error {
	pair := certificate.Pair{Certificate: []byte(invited.Certificate), Key: []byte(invited.Key)}
	ca, gossip := []byte(invited.CA), []byte(invited.GossipKeys)
	if invited.Name == "" {
		authority, err := certificate.NewAuthority("starling", a.Now(), certificate.AuthorityLifetime)
		if err != nil {
			return err
		}
		own, err := authority.Pair()
		if err != nil {
			return err
		}
		if pair, err = authority.Issue(name, a.Now(), certificate.NodeLifetime); err != nil {
			return err
		}
		ca, gossip, p.authority = own.Certificate, certificate.NewGossipKeys(), true
		p.add(filepath.Join(at.dir, authorityDir, "ca.pem"), own.Certificate, false, "")
		p.add(filepath.Join(at.dir, authorityDir, "ca.key"), own.Key, true, "")
	}
	own, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		return fmt.Errorf("the invitation is damaged: %w", err)
	}
	p.expires = own.Leaf.NotAfter
	p.add(at.path("ca.pem"), ca, false, "")
	p.add(at.path("node.pem"), pair.Certificate, false, "")
	p.add(at.path("node.key"), pair.Key, true, nodeUser)
	p.add(at.path("gossip.keys"), gossip, true, nodeUser)
	return nil
}

// tls adds the certificate that clients see, or the proxy that has it.
func (p *planned) tls(a *cli.App, s answers, at place) error {
	u, err := publicURL(s.url)
	if err != nil {
		return err
	}
	if s.certificate != "" {
		if s.key == "" {
			return cli.Usage("--tls-key is missing: the file with the key of %s", s.certificate)
		}
		if _, err = certificate.LoadPublic(s.certificate, s.key, u.Hostname(), a.Now); err != nil {
			return err
		}
	}
	if s.proxied {
		return p.nginx(s, at)
	}
	var pair certificate.Pair
	if s.certificate == "" {
		p.selfSigned = true
		pair, err = selfSigned(u.Hostname(), a.Now())
	} else if pair.Certificate, err = os.ReadFile(s.certificate); err == nil {
		pair.Key, err = os.ReadFile(s.key)
	}
	p.add(at.path("tls.pem"), pair.Certificate, false, "")
	p.add(at.path("tls.key"), pair.Key, true, nodeUser)
	return err
}

// executor adds the key and the settings of the executor on this machine.
func (p *planned) executor(s answers, at place, node *site) error {
	key, err := auth.NewExecutorKey()
	if err != nil {
		return err
	}
	text, err := key.PEM()
	if err != nil {
		return err
	}
	node.ExecutorKey = key.Public().String()
	settings := "# What starling-executor gives to jobs on this machine; memory and storage in GiB.\nexecutor: {process: {bubblewrap: always}}\n"
	if s.hasSlurm() {
		settings = slurmSettings
	}
	if s.capacity != "" {
		given, err := s.resources()
		if err != nil {
			return err
		}
		settings += fmt.Sprintf("capacity: {cores: %d, memory: %d, storage: %d, gpus: %d} # 0 cores, memory or storage: what the machine has\n",
			given.Cores, given.Memory, given.Storage, given.GPUs)
	}
	settings += p.shared(s.shared, at, node)
	environment := "STARLING_NODE=" + node.URL + "\nTOKEN_FILE=" + at.path("executor.key") + "\n"
	if s.hasSlurm() {
		environment += "BACKEND=slurm\n"
	}
	if s.proxied {
		environment += "OPTIONS=" + proxiedLease + "\n"
	}
	if p.trusted != "" {
		environment += "STARLING_CA=" + p.trusted + "\n"
	}
	p.add(at.path("executor.key"), text, true, executorUser)
	p.add(at.path("executor.yaml"), []byte(settings), false, "")
	p.add(at.path("executor.env"), []byte(environment), false, "")
	return nil
}
