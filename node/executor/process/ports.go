package process

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"starling/api/despatch"
	"starling/node/executor/work"
)

// Port is a port at which a program wants to be reached. All programs of a machine share its
// ports, so that each is told where to listen instead.
type Port struct {
	Access   *bool `json:"access"` // nil: yes
	Internal struct {
		Port int `json:"port"`
	} `json:"internal"`
	Protocol string `json:"protocol"` // HTTP or HTTPS
	Path     string `json:"path"`
}

func (p Port) name() string { return strconv.Itoa(p.Internal.Port) }

// reached are the ports at which users want to reach a program.
func (e *Executable) reached() []Port {
	return slices.DeleteFunc(slices.Clone(e.Network.Ports), func(p Port) bool { return p.Access != nil && !*p.Access })
}

// Host is where programs listen by default: who uses them comes by way of the node, on the same machine.
const Host = "127.0.0.1"

// The ports that are given to programs. They lie below those that the kernel chooses for
// connections (ip_local_port_range), or one of these could have it when the program begins.
const (
	firstPort = 20_000
	lastPort  = 32_000
)

// ports are those that programs have been given.
type ports struct {
	mu    sync.Mutex
	taken map[int]bool
}

var errNoPort = errors.New("this machine has no free port for the program")

// take finds a port of one of the machine's addresses at which nobody listens.
func (p *ports) take(host string) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	const tries = 1000
	for range tries {
		port := firstPort + rand.IntN(lastPort-firstPort)
		if p.taken[port] {
			continue
		}
		l, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			continue
		}
		l.Close()
		if p.taken == nil {
			p.taken = map[int]bool{}
		}
		p.taken[port] = true
		return port, nil
	}
	return 0, errNoPort
}

func (p *ports) free(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.taken, port)
}

// lead gives a program its ports, and returns the connectors to them.
func (j *job) lead(e *Executable) (connectors []despatch.Connector, err error) {
	for _, port := range e.reached() {
		given, err := j.ports.take(j.Backend.Host)
		if err != nil {
			return nil, err
		}
		j.given = append(j.given, given)
		e.listenAt(j.Backend.Host, port.name(), given)
		c := port.connector()
		c.Origin = strings.ToLower(c.Protocol) + "://" + net.JoinHostPort(j.Backend.Host, strconv.Itoa(given))
		connectors = append(connectors, c)
	}
	return connectors, nil
}

// connector is the way to the port, wherever that is.
func (p Port) connector() despatch.Connector {
	return despatch.Connector{Name: p.name(), Protocol: cmp.Or(strings.ToUpper(p.Protocol), despatch.ProtocolHTTP), Path: p.Path, Whole: true}
}

// listenAt tells a program where to listen instead of at one of its ports.
func (e *Executable) listenAt(host, name string, given int) {
	if e.Environment == nil {
		e.Environment = map[string]work.Text{}
	}
	e.Environment["STARLING_HOST"] = work.Text(host)
	e.Environment["STARLING_PORT_"+name] = work.Text(strconv.Itoa(given))
}

// closePorts says that the program's connectors lead nowhere any more, and gives its ports back:
// they may soon be another's.
func (j *job) closePorts(id string) {
	for _, name := range j.leads {
		j.Report.Disconnected(id, name)
	}
	for _, port := range j.given {
		j.ports.free(port)
	}
	j.leads, j.given = nil, nil
}
