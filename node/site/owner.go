package site

import (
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

// SharedMarker returns the marker of the shared directory.
func (n *Node) SharedMarker() (string, error) {
	if n.Owner == nil {
		return n.Shared.Marker, nil
	}
	return n.Owner.Marker(context.Background())
}

// SharedUnreachable says why the shared directory can't be reached at present; nil if it can, or there is none.
func (n *Node) SharedUnreachable() error {
	_, err := n.SharedMarker()
	return err
}
