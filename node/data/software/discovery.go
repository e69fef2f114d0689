package software

import (
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
)

// ImageDiscovery is the API that came before the TAP service: mm-image-discovery, version 1. It
// knows neither statuses nor architectures, and names without a first part.
type ImageDiscovery struct {
	// Name is what the names of its software begin with here.
	Name string
	URL  string // with the version: https://images.example.org/api/v1
	HTTP *http.Client
}

// softwareTypes are the types of software that are images, and their formats.
var softwareTypes = []struct {
	name   string
	format wire.ImageFormat
}{{"docker-container", wire.Docker}, {"singularity-container", wire.Singularity}}

// described is software as the service describes it.
type described struct {
	Executable struct {
		Name     string   `json:"name"`
		Location []string `json:"location"`
		Digest   string   `json:"digest"`
	} `json:"executable"`
	Metadata struct {
		Description string `json:"description"`
		Version     string `json:"version"`
		Tag         string `json:"tag"`
	} `json:"metadata"`
	Resources struct {
		Cores  least `json:"cores"`
		Memory least `json:"memory"`
	} `json:"resources"`
}

type least struct {
	Min float64 `json:"min"`
}

// Find implements Service. The service finds whole names only, so that it is asked for everything.
func (d *ImageDiscovery) Find(ctx context.Context, wanted string, token identity.Secret) (found []wire.Program, more bool, err error) {
	wanted = strings.ToLower(wanted)
	for _, kind := range softwareTypes {
		list, err := d.list(ctx, kind.name, token)
		if err != nil {
			return nil, false, err
		}
		for _, s := range list {
			p := d.program(s, kind.format)
			if p.Name == d.Name+":" || p.Location == "" || !mentions(p, wanted) {
				continue
			}
			if len(found) == MostPrograms {
				return found, true, nil
			}
			found = append(found, p)
		}
	}
	return found, false, nil
}

func (d *ImageDiscovery) list(ctx context.Context, kind string, token identity.Secret) (list []described, err error) {
	body, err := open(ctx, d.HTTP, http.MethodGet, below(d.URL, "/software/search", url.Values{"software_type": {kind}}), nil, token)
	var refused *Refused
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound { // it has none of this type
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer body.Close()
	if err := json.UnmarshalRead(body, &list); err != nil {
		return nil, unread(err)
	}
	return list, nil
}

func (d *ImageDiscovery) program(s described, format wire.ImageFormat) wire.Program {
	p := wire.Program{
		Name: d.Name + ":" + text.Line(s.Executable.Name, mostName), Version: text.Line(s.Metadata.Version, mostWord),
		Description: text.Line(s.Metadata.Description, mostDescription), Format: format, Digest: text.Line(s.Executable.Digest, mostName),
		Cores: atLeast(s.Resources.Cores.Min), Memory: atLeast(s.Resources.Memory.Min),
	}
	if p.Version == "" {
		p.Version = text.Line(s.Metadata.Tag, mostWord)
	}
	if len(s.Executable.Location) > 0 {
		p.Location = text.Line(s.Executable.Location[0], mostLocation)
	}
	return p
}

// Register implements Service.
func (d *ImageDiscovery) Register(ctx context.Context, image string, token identity.Secret) error {
	body, err := open(ctx, d.HTTP, http.MethodPost, below(d.URL, "/image/register", url.Values{"image_url": {image}}), nil, token)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(io.Discard, body)
	return err
}
