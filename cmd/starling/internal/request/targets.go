package request

import (
	"fmt"
	"net/url"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// target is where an output is sent once the command has ended well.
type target struct {
	location string // ends with a slash where all of the output's directory goes there
	name     string // of the file, else
}

var outputTo = text.Pattern(`^([^=]*)=([A-Za-z][A-Za-z0-9+.-]*://.*)$`)

// splitOutputs takes apart what --output says: PATH, or PATH=URL. Of a file the directory is returned.
func splitOutputs(typed []string) (dirs []string, targets []target) {
	for _, text := range typed {
		found := outputTo().FindStringSubmatch(text)
		if found == nil {
			dirs, targets = append(dirs, text), append(targets, target{})
			continue
		}
		at, to := found[1], target{location: found[2]}
		u, err := url.Parse(to.location)
		directory := err != nil || strings.HasSuffix(u.Path, "/") || u.Path == ""
		if at = strings.TrimRight(at, "/"); !directory && path.Dir(at) == "/" { // it can't be a file, since no volume is there
			to.location, directory = ivoa.SplitURL(to.location).AsDirectory().String(), true
		}
		if !directory {
			to.name = path.Base(at)
			at = path.Dir(at)
		}
		dirs, targets = append(dirs, at), append(targets, to)
	}
	return dirs, targets
}

// send has what is written to a directory sent, or a file of it. The directory is in storage of this name.
func (b *builder) send(at, storage string, to target) {
	u, err := url.Parse(to.location)
	if err != nil {
		b.wrong("--output", fmt.Errorf("%s has no URL after the =", at))
		return
	}
	d := simpleData(to.location)
	if to.name != "" && to.name != path.Base(u.Path) {
		d.Location = d.Location.WithName(to.name)
	}
	d.NeedMeta().Name, d.Storage = b.unique("results"), storage
	b.request.Data = append(b.request.Data, d)
	b.mount(d.Name(), at, ivoa.WriteOnly)
}

// mounted is the storage that is mounted at a path; nil: none is.
func (b *builder) mounted(at string) *ivoa.SimpleStorageResource {
	for _, v := range b.request.Compute.Mounted().Volumes {
		v, ok := v.(*ivoa.SimpleVolumeMount)
		if !ok || v.Path != at || v.Mode != ivoa.ReadWrite {
			continue
		}
		for _, s := range b.request.Storage {
			if s, ok := s.(*ivoa.SimpleStorageResource); ok && s.Name() == v.Resource {
				return s
			}
		}
	}
	return nil
}
