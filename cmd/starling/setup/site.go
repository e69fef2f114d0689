package setup

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"starling/cmd/starling/internal/cli"
	"starling/node/config"
)

// site is what the configuration of a node is made of.
type site struct {
	Name, URL, Listen, Dir, Data   string
	Proxied                        bool
	Issuers                        []invitedIssuer // CA is a path here
	Roles                          []string        // in YAML
	Proposals, Managers            []invitedProposals
	RequireAllocation              bool
	Payer                          string
	Failover, NoProofs             bool
	ExecutorKey                    string
	GossipAdvertise, RaftAdvertise string
	Join                           []string
	Network                        string
	Shared, Socket                 string
}

//go:embed site.yaml.tmpl
var siteTemplate string

// configuration writes the file, and has it checked as a node would check it.
func (s site) configuration() ([]byte, error) {
	written, err := template.New("site.yaml").Funcs(template.FuncMap{
		"q":    quote,
		"path": func(name string) string { return filepath.Join(s.Dir, name) },
	}).Parse(siteTemplate)
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	if err := written.Execute(&text, s); err != nil {
		return nil, err
	}
	temporary, err := os.CreateTemp("", "starling-*.yaml")
	if err != nil {
		return nil, err
	}
	defer os.Remove(temporary.Name())
	_, err = temporary.Write(text.Bytes())
	if closing := temporary.Close(); err != nil || closing != nil {
		return nil, fmt.Errorf("write %s: %v %v", temporary.Name(), err, closing)
	}
	if _, err = config.Load(config.Sources{File: temporary.Name(), Host: s.Name, Serve: true}); err != nil {
		return nil, fmt.Errorf("the answers make no configuration: %s", strings.ReplaceAll(err.Error(), temporary.Name(), siteFile))
	}
	return text.Bytes(), nil
}

// quote writes a value as JSON, which is YAML, too.
func quote(value any) (string, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return strings.TrimSpace(text.String()), err
}

// ruleText is a rule as a configuration has it.
func ruleText(r config.RoleRule) (string, error) {
	parts := []string{"role: " + r.Role}
	for _, part := range [][2]string{{"group", r.Group}, {"capability", r.Capability}, {"user", r.User}, {"issuer", r.Issuer}} {
		if part[1] == "" {
			continue
		}
		value, err := quote(part[1])
		if err != nil {
			return "", err
		}
		parts = append(parts, part[0]+": "+value)
	}
	return "{" + strings.Join(parts, ", ") + "}", nil
}

// addresses are where the node listens, and where others reach it.
func (s *site) addresses(a answers) error {
	u, err := publicURL(a.url)
	if err != nil {
		return err
	}
	if u.Path != "" && !a.proxied {
		return cli.Usage("--url: a node below the path %s needs a proxy in front of it; add --proxied", u.Path)
	}
	port := u.Port()
	if port == "" {
		port = "443"
	}
	s.URL, s.Listen, s.Proxied = u.String(), net.JoinHostPort("0.0.0.0", port), a.proxied
	if a.proxied {
		s.Listen = "127.0.0.1:7733"
	}
	host := a.advertise
	if host == "" {
		host = u.Hostname()
	}
	s.GossipAdvertise, s.RaftAdvertise = net.JoinHostPort(host, gossipPort), net.JoinHostPort(host, raftPort)
	return nil
}
