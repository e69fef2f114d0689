package provenance

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/crate"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/store"
)

// addInputs describes the data that a job has read, in the order in which pins count them.
func addInputs(j *crate.Job, req *ivoa.ExecutionRequest, staging []store.Staging, measured despatch.Provenance) {
	_, live := request.Live(req)
	for i, written := range request.Written(req) {
		if written {
			continue
		}
		d := req.Data[i]
		in := inputOf(d)
		in.Mounted = live[i]
		if i < len(staging) {
			in.Listing = staging[i].Stamp
		}
		in.Name, in.SHA256 = cmp.Or(in.Name, in.Identifier.Unredacted(), d.Base().Name()), measured.Inputs[request.StagePrefix+strconv.Itoa(i+1)]
		if found := d.Place().Found; found != nil {
			addFound(&in, found)
			if !found.List.IsZero() {
				j.Gaps = append(j.Gaps, fmt.Sprintf("there are %d files in input %s, which is too many to list", found.Count(), in.Name))
			}
		}
		j.Inputs = append(j.Inputs, in)
	}
}

func inputOf(d ivoa.DataResource) (in crate.Input) {
	identifier := ""
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		return inputAt(d.Location)
	case *ivoa.S3DataResource:
		identifier = cmp.Or(strings.TrimSuffix(d.Endpoint, "/"), "s3:/") + "/" + d.Bucket + "/" + d.Object
	case *ivoa.RucioDataResource:
		if d.Rucio != nil {
			identifier = d.Rucio.Scope + ":" + d.Rucio.Object
		}
	case *ivoa.IvoaDataResource:
		identifier = identifierOf(d.Ivoa)
	case *ivoa.SkaoDataResource:
		identifier = identifierOf(d.Ivoa)
		if d.Skao != nil {
			identifier = d.Skao.Namespace + ":" + d.Skao.ObjectName
		}
		if d.Skao != nil && d.Skao.Checksum != nil {
			in.Checksums = []ivoa.Checksum{*d.Skao.Checksum}
		}
	}
	in.Identifier = ivoa.ParseLocation(identifier)
	return in
}

func identifierOf(d *ivoa.Ivoa) string {
	if d == nil {
		return ""
	}
	core, link := cmp.Or(d.ObsCore, new(ivoa.ObsCore)), cmp.Or(d.DataLink, new(ivoa.DataLink))
	return cmp.Or(d.Ivoid, core.ObsPublisherDID, link.ID, link.AccessURL, core.AccessURL)
}

func inputAt(location ivoa.Location) (in crate.Input) {
	in.Name, in.Identifier, in.Bytes, in.Directory = location.Name(), location.Address(), location.Bytes(), location.IsDirectory()
	if !in.Directory {
		in.Bytes = cmp.Or(in.Bytes, location.About())
	}
	checksums := location.Checksums()
	for _, algorithm := range slices.Sorted(maps.Keys(checksums)) {
		in.Checksums = append(in.Checksums, ivoa.Checksum{Type: algorithm, Value: checksums[algorithm]})
	}
	if upload, is := location.Upload(); is {
		in.Name = cmp.Or(in.Name, upload.Name, "the working directory")
	} else if in.Name == "" {
		in.Name, _ = url.PathUnescape(path.Base(location.String()))
	}
	if selection, is := location.Selection(); is {
		in.Job, in.Path = selection.Session, selection.Path
	} else if at, _ := location.Stored(); at.Store == ivoa.StoreSessions {
		in.Job, in.Path, _ = strings.Cut(strings.TrimSuffix(at.Path, "/"), "/")
	}
	return in
}

// addFound adds what a catalogue knew of an input.
func addFound(in *crate.Input, found *ivoa.Found) {
	in.Listing, in.Bytes = found.Fingerprint(), cmp.Or(found.Bytes(), in.Bytes)
	if len(found.Files) == 1 && found.Files[0].Name == "" {
		in.Checksums = append(in.Checksums, found.Files[0].Checksums...)
		return
	}
	in.Directory = true
	for _, f := range found.Files {
		in.Files = append(in.Files, crate.File{Name: f.Name, Bytes: f.Size, Checksums: f.Checksums})
	}
}
