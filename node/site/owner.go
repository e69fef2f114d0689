package site

import (
	"cmp"
	"context"
	"path/filepath"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/owner"
)

type none = struct{}

// ServeAreas gives a server the operations on the executors' areas in its directory.
func ServeAreas(s *owner.Server, freeSpace func(dir string) (uint64, error)) {
	n := &Node{Options: Options{
		Shared: despatch.Shared{Directory: s.Directory}, Areas: []string{filepath.Join(s.Directory, shared.Jobs)}, FreeSpace: freeSpace,
	}}
	owner.Handle(s, "open result", n.openFile)
	owner.Handle(s, "has results", n.hasResults)
	owner.Handle(s, "remove results", n.removeResults)
	owner.Handle(s, "remove attempt", n.removeAttempt)
	owner.Handle(s, "renew results", n.renewResults)
	owner.Handle(s, "free space", n.freeIn)
	owner.Handle(s, "list attempts", func(context.Context, none) ([]AreaAttempt, error) { return n.AttemptDirs() })
}

// ownerOf returns the way to a path that is behind the socket; nil for any other.
func (n *Node) ownerOf(path string) *owner.Client {
	if _, is := shared.Below(n.Shared.Directory, path); !is {
		return nil
	}
	return n.Owner
}

// monitorOf returns the monitor of a path in the shared directory, or in that of a batch system; nil for any other.
func (n *Node) monitorOf(path string) *shared.Monitor {
	if _, is := shared.Below(n.Shared.Directory, path); is {
		return n.Monitor
	}
	for area, monitor := range n.BatchMonitors {
		_, is := shared.Below(area, path)
		if is && (monitor.Marker() != "" || monitor.Check() != shared.Unmounted) { // else its executor has yet to make it
			return monitor
		}
	}
	return nil
}

// onPath runs an operation in the process that has a path.
func onPath[In, Out any](n *Node, path, name string, local func(context.Context, In) (Out, error), in In) (Out, error) {
	return owner.Run(context.Background(), n.ownerOf(path), n.monitorOf(path), name, local, in)
}

// SharedMarker returns the marker of the shared directory, also during an outage if it is known.
func (n *Node) SharedMarker() (string, error) {
	if n.Owner == nil {
		return n.Shared.Marker, nil
	}
	marker, outage, err := n.Owner.State(context.Background())
	if marker == "" {
		err = cmp.Or(err, owner.Unavailable(string(n.Name), outage))
	}
	return marker, err
}

// SharedUnreachable says why the shared directory can't be reached at present; nil if it can, or there is none.
func (n *Node) SharedUnreachable() (err error) {
	outage := shared.OutageOf(n.Monitor.Check())
	if n.Owner != nil {
		_, outage, err = n.Owner.State(context.Background())
	}
	n.sharedOutage.Store(outage)
	return cmp.Or(err, owner.Unavailable(string(n.Name), outage))
}

// SharedOutage is the one that SharedUnreachable has last found. A transaction may call it.
func (n *Node) SharedOutage() shared.Outage {
	outage, _ := n.sharedOutage.Load().(shared.Outage)
	return outage
}
