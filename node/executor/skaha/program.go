package skaha

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
	"starling/node/executor/container"
	"starling/node/executor/work"
)

// program is what a session runs.
type program struct {
	images      []string // alternatives
	digest      string   // that the image must have; "": any
	command     []string
	environment map[string]work.Text
	work.Setting
}

// programOf reads an executable: a container, or a process, which runs in an image of the site's.
// Its errors are for users.
func programOf(value jsontext.Value, image string) (*program, error) {
	var process struct {
		Kind        string               `json:"kind"`
		Command     []work.Text          `json:"command"`
		Environment map[string]work.Text `json:"environment"`
		work.Setting
	}
	if json.Unmarshal(value, &process) != nil || process.Kind != ivoa.KindProcess {
		return containerOf(value)
	}
	if image == "" {
		return nil, errors.New("programs run in containers here: specify an image")
	}
	var check work.Check
	check.Command(process.Command)
	check.Environment(process.Environment)
	check.Setting(process.Setting)
	p := &program{images: []string{image}, command: work.Strings(process.Command), environment: process.Environment, Setting: process.Setting}
	return p, errors.Join(check.Err(), p.lacks())
}

func containerOf(value jsontext.Value) (*program, error) {
	e, err := container.Parse(value)
	if err != nil {
		return nil, err
	}
	p := &program{images: e.Image.Locations, digest: e.Image.Digest, command: work.Strings(e.Command), environment: e.Environment, Setting: e.Setting}
	if e.Entrypoint != "" {
		p.command = append([]string{string(e.Entrypoint)}, p.command...)
	}
	return p, p.lacks()
}

// lacks says that there is no command; nil: there is one.
func (p *program) lacks() error {
	if len(p.command) == 0 || p.command[0] == "" {
		return errors.New("the platform doesn't report an image's default command: specify the command")
	}
	return nil
}

// imageAt is the first of the program's images that the platform runs, by the name that it has there.
func (p *program) imageAt(platform *about) (string, error) {
	locations := slices.DeleteFunc(slices.Clone(p.images), func(l string) bool { return imagename.Contradicts(l, p.digest) })
	if len(locations) == 0 {
		return "", imagename.ErrOtherDigest
	}
	trusted := false
	for _, location := range locations {
		name, err := imagename.Parse(location)
		if err != nil {
			return "", err
		}
		if len(platform.hosts) > 0 && !slices.ContainsFunc(platform.hosts, func(host string) bool { return strings.HasPrefix(name.String(), host+"/") }) {
			continue
		}
		if trusted = true; platform.images == nil {
			return imagename.WithDigest(name.String(), p.digest), nil
		}
		if tagged, listed := imagename.Listed(platform.images, imagename.WithDigest(location, p.digest)); listed {
			return tagged, nil
		}
	}
	if trusted {
		return "", fmt.Errorf("the platform runs only the images that it lists, which don't include %s", imagename.WithDigest(strings.Join(p.images, ", "), p.digest))
	}
	return "", fmt.Errorf("this site accepts only images from %s, so it can't run %s", strings.Join(platform.hosts, ", "), strings.Join(p.images, ", "))
}
