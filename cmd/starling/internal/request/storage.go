package request

import (
	"fmt"
	"slices"

	"starling/api/ivoa"
)

// sizeStorage applies --storage to the working directory and to the storage of the first
// --output, which may be nil.
func (b *builder) sizeStorage(flag string, output *ivoa.SimpleStorageResource) {
	size, err := gibibytes.readRange(flag, b.told("--storage"))
	b.wrong("--storage", err)
	if size == nil || b.err != nil {
		return
	}
	start := b.mounted(Workdir)
	switch {
	case start == nil && output == nil:
		// Without a volume, the program starts in a directory that may take all that is booked.
		storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}, Size: size}
		storage.NeedMeta().Name = b.unique("workdir")
		b.request.Storage = append(b.request.Storage, storage)
	case start == nil:
		output.Size = size
	case output == nil || output == start:
		start.Size = size
		if size.Max != nil && *size.Max == 1 { // nodes take exactly 1 GiB here for the default, and set nothing aside
			start.Size = &ivoa.Range{Max: size.Max}
		}
		b.wrong("--storage", b.checkFit(start))
	default:
		b.share(start, output, size)
	}
}

// checkFit returns an error if the files that are uploaded to a storage exceed it. It raises the
// minimum of a range that leaves room for them.
func (b *builder) checkFit(storage *ivoa.SimpleStorageResource) error {
	var bytes int64
	for _, d := range b.deliveries {
		if d.to.Storage == storage.Name() {
			bytes += d.Bytes
		}
	}
	needed, size := (bytes+1<<30-1)>>30, storage.Size
	switch {
	case needed <= 1, size.Min != nil && needed <= *size.Min:
	case size.Max != nil && needed <= *size.Max:
		size.Min = &needed
	default:
		return fmt.Errorf("the files for the working directory alone need %d GiB; book at least that much, plus room for the results", needed)
	}
	return nil
}

// share puts an output into the working directory's storage, and enlarges that by size. Either
// directory can then take all of it, and it is booked only once.
func (b *builder) share(start, output *ivoa.SimpleStorageResource, size *ivoa.Range) {
	base := *start.Size.Min
	start.Size = &ivoa.Range{Min: new(base + 1)}
	if size.Min != nil {
		start.Size.Min = new(base + *size.Min)
	}
	if size.Max != nil {
		start.Size.Max = new(base + *size.Max)
	}
	b.request.Storage = slices.DeleteFunc(b.request.Storage, func(s ivoa.StorageResource) bool { return s == output })
	for _, d := range b.request.Data {
		if d.Place().Storage == output.Name() {
			d.Place().Storage = start.Name()
		}
	}
	// Nodes stage data to the last volume of their storage, which must be the working directory.
	volumes := b.request.Compute.Mounted().Volumes
	for i, v := range volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Resource == output.Name() {
			v.Resource = start.Name()
			copy(volumes[1:], volumes[:i])
			volumes[0] = v
		}
	}
}
