package request

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/scheduling"
)

// The sizes of what a request leaves open.
const (
	defaultCores  = 1
	defaultMemory = 1 // GiB
	defaultSize   = 1 // GiB, of a storage resource or of data of unknown size
	Gib           = 1 << 30
)

// MaxAmount bounds every amount of a resource, far from any overflow.
const MaxAmount = 1 << 40

// dataSize is the size of a data resource in GiB, rounded up.
func dataSize(d ivoa.DataResource) int64 {
	bytes := dataBytes(d)
	if bytes <= 0 {
		return defaultSize
	}
	return (bytes-1)/Gib + 1
}

// dataBytes is the size of a data resource as far as the request says; 0: not.
func dataBytes(d ivoa.DataResource) int64 {
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		if bytes := max(d.Location.Bytes(), d.Location.About()); bytes > 0 {
			return bytes
		}
	case *ivoa.SkaoDataResource:
		if d.Skao != nil && d.Skao.DataSize != nil {
			return *d.Skao.DataSize
		}
	case *ivoa.IvoaDataResource:
		if d.Cutout == nil && d.Ivoa != nil && d.Ivoa.DataLink != nil && d.Ivoa.DataLink.ContentLength != nil {
			return int64(*d.Ivoa.DataLink.ContentLength)
		}
	}
	return d.Place().Found.Bytes()
}

func (r *reader) compute() {
	r.Demand.Min = scheduling.Resources{Cores: defaultCores, Memory: defaultMemory}
	r.Demand.Max = r.Demand.Min
	switch c := r.Request.Compute.(type) {
	case *ivoa.SimpleComputeResource:
		r.Demand.Min.Cores, r.Demand.Max.Cores = r.size("/compute/cores", c.Cores, defaultCores)
		r.Demand.Min.Memory, r.Demand.Max.Memory = r.size("/compute/memory", c.Memory, defaultMemory)
		r.extras(c.Extras)
	default:
		r.unknown("compute resource", c.Base().Kind)
	}
}

// size reads the least and the most of a resource that a request asks for.
func (r *reader) size(path string, rng *ivoa.Range, fallback int64) (least, most int64) {
	if rng == nil || rng.Min == nil && rng.Max == nil {
		return fallback, fallback
	}
	for _, end := range []struct {
		name  string
		value *int64
	}{{"min", rng.Min}, {"max", rng.Max}} {
		if end.value == nil {
			continue
		}
		if *end.value < 0 || end.name == "max" && *end.value == 0 {
			r.object(ivoa.MessageInvalidValue, "{path} is {value}: it must be more than 0", "path", path+"/"+end.name, "value", strconv.FormatInt(*end.value, 10))
			return fallback, fallback
		}
		if *end.value > MaxAmount {
			r.object(ivoa.MessageResourceLimit, "{path} is {value}: no site has that much", "path", path+"/"+end.name, "value", strconv.FormatInt(*end.value, 10))
			return fallback, fallback
		}
	}
	switch {
	case rng.Min == nil:
		return min(fallback, *rng.Max), *rng.Max
	case rng.Max == nil:
		return max(*rng.Min, 1), max(*rng.Min, 1)
	case *rng.Min > *rng.Max:
		r.object(ivoa.MessageInvalidValue, "{path}: min {min} is more than max {max}", "path", path,
			"min", strconv.FormatInt(*rng.Min, 10), "max", strconv.FormatInt(*rng.Max, 10))
		return fallback, fallback
	}
	return max(*rng.Min, 1), *rng.Max
}

func (r *reader) storage() {
	for i, s := range r.Request.Storage {
		path := fmt.Sprintf("/storage/%d", i)
		simple, ok := s.(*ivoa.SimpleStorageResource)
		if !ok {
			r.unknown("storage resource", s.Base().Kind)
			continue
		}
		least, most := r.size(path+"/size", simple.Size, defaultSize)
		w := wanted{Place: slices.Index(r.components, documents.Base(simple)), Path: path, name: simple.Name(), Least: least, most: most, size: simple.Size}
		r.reuse(&w, simple.Size)
		r.Demand.Min.Storage += w.Least
		r.Demand.Max.Storage += w.most
		r.Storages = append(r.Storages, w)
		refs := make([]string, len(simple.Data))
		for j, ref := range simple.Data {
			refs[j] = r.place(fmt.Sprintf("%s/data/%d", path, j), ref, "data")
		}
		simple.Data = refs
	}
}

func (r *reader) data() {
	written := Written(r.Request)
	for i, d := range r.Request.Data {
		path := fmt.Sprintf("/data/%d", i)
		if unknown, ok := d.(*ivoa.UnknownDataResource); ok {
			r.unknown("data resource", unknown.Kind)
			continue
		}
		d.Place().Storage = r.place(path+"/storage", d.Place().Storage, "storage")
		r.wrong(path, checkFound(d))
		r.Bytes += max(0, min(dataBytes(d), MaxAmount*1024))
		if bytes := dataBytes(d); bytes < 0 || bytes > MaxAmount*1024 {
			r.object(ivoa.MessageInvalidValue, "{path}: {value} bytes is not a valid size", "path", path, "value", strconv.FormatInt(bytes, 10))
		}
		if written[i] {
			continue
		}
		switch d := d.(type) {
		case *ivoa.SimpleDataResource:
			if d.Found == nil || !ivoa.InVOSpace(d.Location.Unredacted()) { // else executors get the URLs of its files
				r.location(path+"/location", d.Location)
			}
		case *ivoa.SkaoDataResource:
			_, err := checksumOf(d)
			r.wrong(path+"/skao/checksum", err)
		case *ivoa.S3DataResource:
			r.need(path+"/endpoint", d.Endpoint)
			r.need(path+"/bucket", d.Bucket)
		case *ivoa.IvoaDataResource:
			r.need(path+"/ivoa/ivoid", identifierOf(d.Ivoa))
			r.wrong(path+"/cutout", r.checkCutout(d))
		}
	}
	r.claims()
	r.linkBack()
}

// identifierOf is whatever says which data of an archive are meant; "": nothing does.
func identifierOf(x *ivoa.Ivoa) string {
	if x == nil {
		return ""
	}
	row, observation := cmp.Or(x.DataLink, new(ivoa.DataLink)), cmp.Or(x.ObsCore, new(ivoa.ObsCore))
	return cmp.Or(x.Ivoid, AccessURL(x), row.ID, observation.ObsPublisherDID)
}

// checkCutout says what is wrong with the part of data that is asked for. Only a catalogue finds it:
// nobody fetches all of them instead.
func (r *reader) checkCutout(d *ivoa.IvoaDataResource) error {
	if d.Cutout == nil {
		return nil
	}
	if _, err := d.Cutout.Read(); err != nil {
		return err
	}
	if d.Found == nil && r.catalogues.Knows(d) { // which has said why
		return errors.New("the cutout can't be made")
	}
	if d.Found == nil {
		return errors.New("no catalogue of this site knows a cutout service for these data; omit the cutout to read the data in full")
	}
	return nil
}
