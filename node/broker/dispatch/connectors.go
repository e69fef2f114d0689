package dispatch

import (
	"fmt"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/federation/outbound"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Bounds of what executors report as connectors.
const (
	MaxConnectors    = 32   // of one attempt
	maxConnectorName = 64   // bytes
	maxConnectorPath = 1000 // bytes
	maxOrigins       = 100  // of one registration
)

// checkOrigins refuses origins that make no sense, and those of an executor
// that isn't built in where the site's configuration doesn't admit them.
func (svc *Service) checkOrigins(builtIn bool, origins []string) error {
	if len(origins) > maxOrigins {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/origins", Detail: fmt.Sprintf("%d origins; at most %d can be registered", len(origins), maxOrigins)}
	}
	ranges, bad, err := outbound.ParseRanges(origins)
	if err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/origins/%d", bad), Detail: err.Error()}
	}
	for i, r := range ranges {
		field := fmt.Sprintf("/origins/%d", i)
		if outbound.NeverAllowed(outbound.PlainAddress(r.Network.Addr())) && r.Network.Bits() > 0 {
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("%s is unspecified, link-local, multicast or reserved: connections to such addresses are never forwarded", r)}
		}
		if !builtIn && !svc.networks.Cover(r) {
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("this site doesn't forward connections to %s; its operator can allow them with connect.networks", r)}
		}
	}
	return nil
}

// MayLead says why this node leads nobody to an address on behalf of an
// executor; nil: it does. It holds at the report of a connector, and whenever
// one is used: registration and configuration may have changed.
func (svc *Service) MayLead(e *store.Executor, to netip.AddrPort) error {
	ranges, _, err := outbound.ParseRanges(e.Registration.Origins)
	if err != nil || !ranges.Contain(to) {
		return fmt.Errorf("%s is not one of the origins that executor %s has registered", to, e.Registration.Name)
	}
	if !e.BuiltIn && !svc.networks.Contain(to) {
		return fmt.Errorf("this site doesn't forward connections to %s; its operator can allow them with connect.networks", to)
	}
	return nil
}

// checkConnectors refuses a report whose connectors make no sense, or lead where
// their executor may not lead.
func (a *Attempt) checkConnectors(tx *engine.Tx, updates []despatch.Update) error {
	var names []string
	if s := tx.Session(a.Session); s != nil {
		for _, c := range s.Connectors {
			names = append(names, c.Name)
		}
	}
	for i, u := range updates {
		if u.Type != despatch.ConnectorOpened && u.Type != despatch.ConnectorClosed {
			continue
		}
		field := fmt.Sprintf("/updates/%d/connector", i)
		if u.Connector == nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: "an update of type " + u.Type + " must include a connector"}
		}
		if u.Type == despatch.ConnectorClosed {
			continue
		}
		if !slices.Contains(names, u.Connector.Name) {
			names = append(names, u.Connector.Name)
		}
		if len(names) > MaxConnectors {
			return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: fmt.Sprintf("a job can have at most %d connectors", MaxConnectors)}
		}
		if u.Connector.URL != "" {
			if err := checkPage(*u.Connector, field); err != nil {
				return err
			}
			continue
		}
		to, err := OriginOf(*u.Connector, field)
		if err != nil {
			return err
		}
		if err := a.svc.MayLead(a.svc.booking.Executors(tx)[a.Executor].Executor, to); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: field + "/origin", Detail: err.Error()}
		}
	}
	return nil
}

// checkPage refuses a page of another service that nobody should be sent to. On this machine it may
// do without encryption.
func checkPage(c despatch.Connector, field string) error {
	u, err := url.Parse(c.URL)
	local := err == nil && u.Scheme == "http" && loopback(u.Hostname())
	if err != nil || u.Scheme != "https" && !local || u.Host == "" || u.User != nil || len(c.URL) > maxConnectorPath || c.Origin != "" {
		return &problem.Problem{Code: problem.CodeInvalid, Field: field + "/url", Detail: fmt.Sprintf("must be an https URL of at most %d bytes, and can't be combined with an origin", maxConnectorPath)}
	}
	if !connectorName(c.Name) {
		_, err := OriginOf(c, field) // which says how it is written
		return err
	}
	return nil
}

func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsLoopback()
}

// SchemeOf is the scheme of origins of a protocol.
func SchemeOf(protocol string) string {
	switch protocol {
	case despatch.ProtocolHTTP, despatch.ProtocolHTTPS, despatch.ProtocolTCP:
		return strings.ToLower(protocol)
	}
	return ""
}

// OriginOf reads the address of a connector, and refuses one that makes no
// sense. Field is where it stands in the report.
func OriginOf(c despatch.Connector, field string) (netip.AddrPort, error) {
	invalid := func(member, format string, values ...any) (netip.AddrPort, error) {
		return netip.AddrPort{}, &problem.Problem{Code: problem.CodeInvalid, Field: field + member, Detail: fmt.Sprintf(format, values...)}
	}
	if !connectorName(c.Name) {
		return invalid("/name", "must be 1 to %d letters, digits, dots, hyphens and underscores, starting with a letter or a digit", maxConnectorName)
	}
	scheme := SchemeOf(c.Protocol)
	if scheme == "" {
		return invalid("/protocol", "%q is not a valid connector protocol: use HTTP, HTTPS or TCP", c.Protocol)
	}
	authority, ok := strings.CutPrefix(c.Origin, scheme+"://")
	to, err := netip.ParseAddrPort(strings.TrimSuffix(authority, "/"))
	if !ok || err != nil || to.Port() == 0 || to.Addr().Zone() != "" {
		return invalid("/origin", "must be %s:// followed by an IP address and a port, such as %[1]s://172.18.0.2:8888; host names are not allowed", scheme)
	}
	if p, err := url.Parse(c.Path); c.Path != "" && (err != nil || len(c.Path) > maxConnectorPath || !strings.HasPrefix(c.Path, "/") ||
		p.EscapedPath() != c.Path || strings.HasPrefix(c.Path, "//") || path.Clean(p.Path) != strings.TrimRight(p.Path, "/") && p.Path != "/") {
		return invalid("/path", "must be an absolute, URL-escaped path of at most %d bytes, without '..', '?' or '#'", maxConnectorPath)
	}
	return netip.AddrPortFrom(to.Addr().Unmap(), to.Port()), nil
}

func connectorName(name string) bool {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
	}
	other := func(r rune) bool { return !plain(r) && !strings.ContainsRune(".-_", r) }
	return name != "" && len(name) <= maxConnectorName && plain(rune(name[0])) && !strings.ContainsFunc(name, other)
}

// putConnector adds a connector to a list, or replaces the one of its name.
func putConnector(list []store.Connector, c despatch.Connector, now scheduling.Instant) []store.Connector {
	kept := slices.Clone(list)
	opened := store.Connector{Connector: c, Opened: now}
	for i := range kept {
		if kept[i].Name == c.Name {
			kept[i] = opened
			return kept
		}
	}
	return append(kept, opened)
}

// closeConnector marks the connector of a name as closed.
func closeConnector(list []store.Connector, name string, now scheduling.Instant) []store.Connector {
	kept := slices.Clone(list)
	for i := range kept {
		if kept[i].Name == name && kept[i].Closed == 0 {
			kept[i].Closed = now
		}
	}
	return kept
}
