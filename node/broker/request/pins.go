package request

import (
	"errors"
	"slices"
	"time"

	"starling/api/ivoa"
)

// ApplyPins holds the inputs of a request to its pins, once they have been looked up. A SHA-256 becomes an ordinary
// checksum, which executors of any release compare before the program starts. stamps has that of each data resource
// in a store, or "".
func ApplyPins(req *ivoa.ExecutionRequest, stamps []string, now time.Time) (objections []ivoa.Message) {
	if len(req.Pins) == 0 {
		return nil
	}
	inputs := read(req.Data, Written(req))
	for _, pin := range req.Pins {
		if pin.Run != req.Part {
			continue
		}
		if err := applyPin(inputs, pin, func(d ivoa.DataResource) string { return stamps[slices.Index(req.Data, d)] }); err != nil {
			objections = append(objections, ivoa.NewMessage(now, ivoa.LevelError, ivoa.MessageResourceNotFound,
				"input {data} is not what the original job read: {reason}", "data", ivoa.Clip(pin.Name), "reason", err.Error()))
		}
	}
	req.Pins = nil
	return objections
}

func applyPin(inputs []ivoa.DataResource, pin ivoa.Pin, stampOf func(ivoa.DataResource) string) error {
	if pin.Input < 1 || pin.Input > int64(len(inputs)) {
		return errors.New("the request has no such input")
	}
	d := inputs[pin.Input-1]
	found := ivoa.Clone(d.Place().Found) // other requests may share it
	if stamp := stampOf(d); pin.SHA256 == "" && stamp != "" {
		if pin.Listing != stamp {
			return errors.New("it has changed: its files have different names, sizes or times")
		}
		return nil
	}
	if _, stored := ivoa.LocationOf(d).Stored(); pin.SHA256 == "" && stored {
		return errors.New("its files can't be compared at present: their site is down, slow to list them, or running an earlier release")
	}
	if pin.SHA256 == "" {
		if pin.Listing != found.Fingerprint() {
			return errors.New("its catalogue now lists different files, sizes or checksums")
		}
		return nil
	}
	sum, err := ivoa.NewChecksum("sha256", pin.SHA256)
	if err != nil {
		return err
	}
	if known := wholeOf(d).SHA256; known == sum.Value {
		return nil
	} else if known != "" || found.Count() > 1 {
		return errors.New("its checksum has changed")
	}
	if found != nil && len(found.Files) == 1 {
		found.Files[0].Checksums = append(found.Files[0].Checksums, sum)
		d.Place().Found = found
	}
	if simple, is := d.(*ivoa.SimpleDataResource); is {
		simple.Location = simple.Location.WithSHA256(sum.Value)
	}
	return nil
}

// DropSendings has the results of an unparsed request stay at its site. The program can still write them.
func DropSendings(req *ivoa.ExecutionRequest) {
	if task, is := req.Executable.(*ivoa.Task); is {
		task.Results = nil
	}
	data := slices.Clone(req.Data)
	for i, v := range mountsOfData(req) {
		if v == nil {
			continue
		}
		covered := slices.ContainsFunc(req.Compute.Mounted().Volumes, func(other ivoa.VolumeMount) bool {
			o, is := other.(*ivoa.SimpleVolumeMount)
			return is && o.Path == v.Path && o.Mode == ivoa.ReadWrite
		})
		if !covered && refersTo(v.Resource, data[i]) {
			if v.Resource = data[i].Place().Storage; v.Resource == "" {
				storage := &ivoa.SimpleStorageResource{Component: ivoa.Component{Kind: ivoa.KindSimpleStorage}}
				v.Resource, req.Storage = nameOf(storage, "results", takenNames(req)), append(req.Storage, storage)
			}
		}
		v.Mode = ivoa.ReadWrite
		DropData(req, data[i])
	}
}
