//go:build linux

package process

import (
	"context"
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/outbound"
	"starling/node/executor/container"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// Programs that RunHere runs share the ports of their machine with those of all its users. So each
// is told where to listen, and is reached only while it is the one that does.

// ListeningFile says in the attempt's directory where the program listens.
const ListeningFile = "listening.json"

// listening is where the program of a run listens, by the names of its ports.
type listening struct {
	Action string                    `json:"action"`
	Open   map[string]netip.AddrPort `json:"open,omitempty"`
	// Taken are addresses that it was to have, and another program has.
	Taken map[string]netip.AddrPort `json:"taken,omitempty"`
}

// Connectors are the ways into the program of an attempt's present run, which RunHere runs, as they
// are now. The notes say, for its user, which ports can't be reached, and why. Ask again later,
// unless it wants to be reached at none.
func Connectors(a *work.Attempt, value jsontext.Value, o Options) (ways []despatch.Connector, notes []string, wanted bool) {
	all, notes := leads(value, o)
	if len(all) == 0 {
		return nil, notes, false
	}
	if len(o.Networks) == 0 {
		for _, c := range all {
			notes = append(notes, fmt.Sprintf("port %s: users can't reach programs in this cluster", c.Name))
		}
		return nil, notes, false
	}
	var now listening
	if a.Dir.Read(ListeningFile, &now) != nil || now.Action != a.State.Action {
		return nil, notes, true // it hasn't begun, or the file is being written
	}
	for _, c := range all {
		if at, open := now.Open[c.Name]; open {
			c.Origin = strings.ToLower(c.Protocol) + "://" + at.String()
			ways = append(ways, c)
		}
		if at, taken := now.Taken[c.Name]; taken {
			notes = append(notes, fmt.Sprintf("port %s can't be reached: another program on the machine is listening on %v", c.Name, at))
		}
	}
	return ways, notes, true
}

// leads are the connectors that a program is to have, without their origins.
func leads(value jsontext.Value, o Options) (all []despatch.Connector, notes []string) {
	if c, err := container.Parse(value); err == nil && o.Containers != "" {
		return c.Connectors("")
	}
	e, err := parse(value, o.Images)
	if err != nil {
		return nil, nil // it won't run
	}
	for _, port := range e.reached() {
		all = append(all, port.connector())
	}
	return all, nil
}

// doors are the ports of a program on the machine where it runs.
type doors struct {
	dir   work.Dir
	began time.Time
	// places are where it may listen, by the names of its ports: where it was told to and, if it is
	// a container, which may know nothing of that, at the port itself.
	places map[string][]netip.AddrPort
	served map[string]bool // those at which it ever has
	last   listening
}

// open chooses where the program is to listen, and tells it so.
func (e *errand) open(dir work.Dir) (*doors, error) {
	d := &doors{dir: dir, began: time.Now(), places: map[string][]netip.AddrPort{}, served: map[string]bool{}, last: listening{Action: e.Action}}
	if len(e.Ports) == 0 {
		return d, nil
	}
	host, err := hostIn(e.Networks)
	if err != nil {
		return nil, err
	}
	var free ports
	for _, name := range e.Ports {
		given, err := free.take(host.String())
		if err != nil {
			return nil, err
		}
		e.Executable.listenAt(host.String(), name, given)
		d.places[name] = []netip.AddrPort{netip.AddrPortFrom(host, uint16(given))}
		if own, err := strconv.ParseUint(name, 10, 16); err == nil && e.Container != nil {
			d.places[name] = append(d.places[name], netip.AddrPortFrom(host, uint16(own)))
		}
	}
	return d, nil
}

// hostIn is this machine's address in some networks: its loopback one only if there is no other.
func hostIn(networks []string) (netip.Addr, error) {
	ranges, _, err := outbound.ParseRanges(networks)
	if err != nil {
		return netip.Addr{}, err
	}
	all, err := net.InterfaceAddrs()
	if err != nil {
		return netip.Addr{}, err
	}
	var found netip.Addr
	for _, its := range all {
		prefix, err := netip.ParsePrefix(its.String())
		if err != nil || !ranges.Contain(netip.AddrPortFrom(prefix.Addr(), firstPort)) {
			continue
		}
		if ip := prefix.Addr().Unmap(); !found.IsValid() || found.IsLoopback() && !ip.IsLoopback() {
			found = ip
		}
	}
	if !found.IsValid() {
		return found, fmt.Errorf("this machine has no address in the networks where users reach programs: %s", strings.Join(networks, ", "))
	}
	return found, nil
}

// run runs the program, and notes meanwhile where it listens.
func (d *doors) run(job *shim.Job, cleanUp func()) (*shim.Exit, error) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() { d.watch(ctx) })
	end := func() { cancel(); watching.Wait() }
	defer end()
	return shim.Run(job, func() error {
		end()
		return d.taken()
	}, cleanUp)
}

const (
	// lookForListeners is how often it is looked who listens. What it costs is hardly to be measured.
	lookForListeners = 500 * time.Millisecond
	// late is how old a container is that doesn't listen where it was told to, and will hardly.
	late = 30 * time.Second
)

// watch notes where the program listens, until ctx is done.
func (d *doors) watch(ctx context.Context) {
	for len(d.places) > 0 {
		d.look()
		select {
		case <-time.After(lookForListeners):
		case <-ctx.Done():
			return
		}
	}
}

func (d *doors) look() {
	now := listening{Action: d.last.Action, Open: map[string]netip.AddrPort{}, Taken: map[string]netip.AddrPort{}}
	for name, places := range d.places {
		for i, at := range places {
			who, err := shim.ListenerAt(at)
			if err == nil && who == shim.Own {
				now.Open[name], d.served[name] = at, true
				delete(now.Taken, name)
				break
			}
			if who == shim.Another && (i == 0 || time.Since(d.began) > late) {
				now.Taken[name] = at
			}
		}
	}
	if maps.Equal(now.Open, d.last.Open) && maps.Equal(now.Taken, d.last.Taken) {
		return
	}
	if d.dir.Write(ListeningFile, now) == nil { // else it is tried again
		d.last = now
	}
}

// taken says of a program that has failed whether that was because another has one of its ports:
// another machine, or another port, may do. Call it when watch has returned and the program is gone.
func (d *doors) taken() error {
	for _, name := range slices.Sorted(maps.Keys(d.places)) {
		for _, at := range d.places[name] {
			if who, err := shim.ListenerAt(at); err == nil && who != shim.Nobody && !d.served[name] {
				return fmt.Errorf("the program couldn't listen on port %s: another program on the machine is already listening on %v", name, at)
			}
		}
	}
	return nil
}
