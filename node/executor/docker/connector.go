package docker

import (
	"context"
	"errors"
	"net/netip"

	"github.com/moby/moby/client"
)

// connect reports the ports that users want to reach as connectors, at the
// container's address in the executor's own network. Nothing is published on
// the machine: the node leads its users there.
func (w *watch) connect(ctx context.Context) {
	if len(w.executable.Network.Ports) == 0 {
		return
	}
	if w.NoConnectors {
		w.Report.Log(w.id, "the container's ports can't be reached: its executor has no connectors")
		return
	}
	address, err := w.address(ctx)
	if err != nil {
		w.Report.Log(w.id, "the container's ports can't be reached: "+err.Error())
		return
	}
	w.doors.Lock()
	defer w.doors.Unlock()
	if w.closed {
		return
	}
	connectors, notes := w.executable.Connectors(address.String())
	for _, note := range notes {
		w.Report.Log(w.id, note)
	}
	for _, c := range connectors {
		w.Report.Connector(w.id, c)
	}
}

// disconnect reports, once, that no connector leads into the container any more. The
// engine gives its address to the next one, which may be another user's. Until the node
// has the report, a tenth of a second as a rule, new requests may still go there; what
// was open before has ended with the container.
func (w *watch) disconnect() {
	w.doors.Lock()
	defer w.doors.Unlock()
	if w.closed || w.NoConnectors {
		return
	}
	w.closed = true
	connectors, _ := w.executable.Connectors("")
	for _, c := range connectors {
		w.Report.Disconnected(w.id, c.Name)
	}
}

// address is the container's, in the executor's network.
func (w *watch) address(ctx context.Context) (netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	got, err := w.engine.ContainerInspect(ctx, w.name, client.ContainerInspectOptions{})
	if err != nil {
		return netip.Addr{}, err
	}
	if got.Container.NetworkSettings != nil {
		for _, endpoint := range got.Container.NetworkSettings.Networks {
			if endpoint != nil && endpoint.IPAddress.IsValid() {
				return endpoint.IPAddress, nil
			}
		}
	}
	return netip.Addr{}, errors.New("it has no address: containers have no network here")
}
