package api

import (
	"context"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/data/software"
)

// shelf is a service that knows one program, and takes all images.
type shelf struct{}

func (shelf) Find(context.Context, string, identity.Secret) ([]wire.Program, bool, error) {
	return []wire.Program{{
		Name: "ska:wsclean", Version: "3.4", Description: "images wide fields", Status: wire.Stable, Format: wire.Docker,
		Location: "images.example.org/wsclean:3.4", Digest: "sha256:0a", Architecture: "amd64", Cores: 2, Memory: 4, GPU: true,
	}}, true, nil
}

func (shelf) Register(context.Context, string, identity.Secret) error { return nil }

func (f *fake) Software() *software.Finder {
	return software.NewFinder(software.Options{Services: []software.Known{{Name: "ska", Service: shelf{}}}})
}
