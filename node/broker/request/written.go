package request

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/documents"
	"starling/node/store"
	"starling/scheduling/bandwidth"
)

// Data that a session writes: they aren't staged, and nobody asks a catalogue for them. Once its
// programs have ended well, its node sends them to where they belong (package stageout).

// Sending is something that a session sends once its programs have ended well.
type Sending struct {
	// TaskResult has the location in the words of Target.
	ivoa.TaskResult
	// Literal says that the path has no wildcards, whatever it looks like.
	Literal bool
	// FromTES says that links stand for their content, and that wildcards may match nothing.
	FromTES bool
	// LeaveAbove is that of the task.
	LeaveAbove int64
	// At is where the request says so, and Called what people call that.
	At, Called string
}

// Sendings lists what a request wants to have sent: the results of a task, and data that it mounts
// to write them.
func Sendings(req *ivoa.ExecutionRequest) []Sending {
	var all []Sending
	if task, ok := req.Executable.(*ivoa.Task); ok {
		for i, result := range task.Results {
			all = append(all, Sending{TaskResult: result, FromTES: task.FromTES(), LeaveAbove: task.LeaveAbove,
				At: fmt.Sprintf("%s/results/%d/location", atExecutable, i), Called: fmt.Sprintf("location of result %d", i+1)})
		}
	}
	_, live := Live(req)
	for i, v := range mountsOfData(req) {
		if v == nil || live[i] {
			continue
		}
		if s, err := sendingOf(req.Data[i], v); err == nil {
			s.At, s.Called = "/data/"+strconv.Itoa(i), nameOfData(req.Data[i], i)
			all = append(all, s)
		}
	}
	return all
}

// Targets are those of a job's files that it only writes.
func Targets(req *ivoa.ExecutionRequest) (targets []ivoa.File) {
	written := Written(req)
	for i, f := range req.Files() {
		if f.Result || i < len(written) && written[i] {
			targets = append(targets, f)
		}
	}
	return targets
}

func nameOfData(d ivoa.DataResource, i int) string {
	if name := d.Base().Name(); name != "" {
		return "data " + name
	}
	return "data " + strconv.Itoa(i+1)
}

// sendingOf says what is sent of data that are mounted to write them. The error is that of a
// place to which nothing can be sent.
func sendingOf(d ivoa.DataResource, v *ivoa.SimpleVolumeMount) (Sending, error) {
	at, name, err := TargetURL(d)
	if err != nil {
		return Sending{}, err
	}
	s := Sending{Literal: true}
	s.Location, s.Path = at, strings.TrimSuffix(v.Path, "/")+"/"+name
	return s, CheckTargetURL(at, name == "")
}

// mountsOfData finds for each of a request's data the volume by which the session only writes them; nil
// where it doesn't. Data that lie in storage are written if that is mounted WRITE.
func mountsOfData(req *ivoa.ExecutionRequest) []*ivoa.SimpleVolumeMount {
	all := make([]*ivoa.SimpleVolumeMount, len(req.Data))
	if req.Compute == nil {
		return all
	}
	mounted := map[string]*ivoa.SimpleVolumeMount{}
	for _, v := range req.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Mode == ivoa.WriteOnly && v.Resource != "" {
			mounted[v.Resource] = v
		}
	}
	if len(mounted) == 0 {
		return all
	}
	walk := documents.Walk(&req.Components)
	first := len(walk) - len(req.Data)
	find := func(place int) *ivoa.SimpleVolumeMount {
		for _, name := range namesOf(walk[place], place) {
			if v := mounted[name]; v != nil {
				return v
			}
		}
		return nil
	}
	for i, d := range req.Data {
		if all[i] = find(first + i); all[i] != nil {
			continue
		}
		for j, s := range req.Storage {
			place := first - len(req.Storage) + j
			v := find(place)
			if v != nil && v.Mode == ivoa.WriteOnly && (slices.Contains(namesOf(s, place), d.Place().Storage) ||
				slices.ContainsFunc(namesOf(d, first+i), func(name string) bool { return slices.Contains(s.Holds().Data, name) })) {
				all[i] = v
			}
		}
	}
	return all
}

// namesOf are those by which others refer to a component at a place of the walk.
func namesOf(c documents.Base, place int) []string {
	names := []string{documents.PlaceRef(place), c.Base().Name(), c.Base().UUID()}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// Written says which of a request's data the session only writes: nothing is staged of them.
func Written(req *ivoa.ExecutionRequest) []bool {
	all := make([]bool, len(req.Data))
	for i, v := range mountsOfData(req) {
		all[i] = v != nil
	}
	return all
}

// unstaged says of which data nothing is staged: those that are mounted themselves, and those that
// the session only writes.
func unstaged(r *reader) []bool {
	r.written = Written(r.Request)
	_, all := Live(r.Request)
	for i := range all {
		all[i] = all[i] || r.written[i]
	}
	return all
}

// notStaged says what is to be done for such data, in the place of staging.
func notStaged(r *reader, i int) store.Staging {
	if r.written[i] {
		return store.Staging{Live: true}
	}
	return r.mountLive(heldLocation(r.Request.Data[i]))
}

// needsNoTransfer reports whether the session only writes a piece of data, or finds all of it in place.
func needsNoTransfer(r *reader, i int) bool {
	s := r.Staging[i]
	return i < len(r.written) && r.written[i] || s.BringTo == "" && len(s.InPlace) == max(len(s.Files), 1)
}

// leaveUnfetched leaves such data out of the estimate of how the session's data come.
func leaveUnfetched(r *reader) {
	var fetches []bandwidth.Fetch
	for i, f := range r.Transfer.Fetches {
		if !needsNoTransfer(r, i) {
			fetches = append(fetches, f)
		}
	}
	if r.Transfer.Fetches = fetches; len(fetches) == 0 {
		r.Transfer, r.Demand.Preparing = bandwidth.Plan{}, 0
	}
}

// modeOf is a volume's mode as executors know it.
func modeOf(v *ivoa.SimpleVolumeMount) string {
	if v.Mode.Writable() || v.Mode.Copied() {
		return despatch.ReadWrite
	}
	return string(v.Mode)
}

// read leaves out the data that the session only writes.
func read(data []ivoa.DataResource, written []bool) []ivoa.DataResource {
	var all []ivoa.DataResource
	for i, d := range data {
		if i >= len(written) || !written[i] {
			all = append(all, d)
		}
	}
	return all
}

// writing objects to data that can't be sent to where the request wants them.
func writing(r *reader) {
	written := 0
	for i, v := range mountsOfData(r.Request) {
		if v == nil {
			continue
		}
		written++
		_, err := sendingOf(r.Request.Data[i], v)
		r.wrong("/data/"+strconv.Itoa(i), err)
	}
	for i, v := range r.Request.Compute.Mounted().Volumes {
		v, ok := v.(*ivoa.SimpleVolumeMount)
		if !ok || v.Mode != ivoa.WriteOnly {
			continue
		}
		if s, ok := r.at(v.Resource).(ivoa.StorageResource); ok && len(s.Holds().Data) == 0 {
			r.object(ivoa.MessageInvalidValue, "{path} is WRITE, but the storage has no destination: add a data resource with one, or mount it READWRITE",
				"path", fmt.Sprintf("/compute/volumes/%d/mode", i))
		}
	}
	r.Results = len(Sendings(r.Request))
	if written > maxResults {
		r.object(ivoa.MessageResourceLimit, "{path}: the request writes {count} data resources; a job takes at most {limit}, but each may be a directory",
			"path", "/data", "count", strconv.Itoa(written), "limit", strconv.Itoa(maxResults))
	}
}

// writtenLast puts volumes of data that are only written behind those that have the same place:
// what a session writes is in these.
func writtenLast(volumes []ivoa.VolumeMount) []ivoa.VolumeMount {
	return slices.SortedStableFunc(slices.Values(volumes), func(a, b ivoa.VolumeMount) int {
		return rankOf(a) - rankOf(b)
	})
}

func rankOf(v ivoa.VolumeMount) int {
	if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Mode == ivoa.WriteOnly {
		return 1
	}
	return 0
}

// Apart has one run of an array send what it writes to a directory of its own: of its index, below
// the one that all have. Data for which own is true differ by run already. The error is that of a single
// file, which all would send.
func Apart(req *ivoa.ExecutionRequest, index string, own func(ivoa.DataResource) bool) error {
	for i, is := range Written(req) {
		if !is || own(req.Data[i]) {
			continue
		}
		_, name, err := TargetURL(req.Data[i])
		if err != nil {
			continue // which is objected to when the request is read
		}
		if name != "" {
			return errOnePlace(name)
		}
		switch d := req.Data[i].(type) {
		case *ivoa.SimpleDataResource:
			d.Location = d.Location.Below(index + "/")
		case *ivoa.S3DataResource:
			d.Object += index + "/"
		case *ivoa.RucioDataResource:
			d.Rucio.Object = strings.TrimSuffix(d.Rucio.Object, "/") + "/" + index
			d.Rucio.Type = ivoa.ObjectDataset // perhaps only the slash has said so
		case *ivoa.SkaoDataResource:
			d.Skao.ObjectName = strings.TrimSuffix(d.Skao.ObjectName, "/") + "/" + index
			d.Skao.ObjectType = ivoa.ObjectDataset
		case *ivoa.IvoaDataResource:
			if strings.HasPrefix(strings.ToLower(d.Ivoa.Ivoid), SchemeVOSpace+"://") {
				d.Ivoa.Ivoid = inDirectory(d.Ivoa.Ivoid, index)
			} else if d.Ivoa.DataLink != nil && d.Ivoa.DataLink.AccessURL != "" {
				d.Ivoa.DataLink.AccessURL = inDirectory(d.Ivoa.DataLink.AccessURL, index)
			} else {
				d.Ivoa.ObsCore.AccessURL = inDirectory(d.Ivoa.ObsCore.AccessURL, index)
			}
		}
	}
	if task, is := req.Executable.(*ivoa.Task); is {
		return resultsApart(task, index, own)
	}
	return nil
}

// resultsApart is Apart for the results of a task.
func resultsApart(task *ivoa.Task, index string, own func(ivoa.DataResource) bool) error {
	for i, result := range task.Results {
		if own(&ivoa.SimpleDataResource{Location: result.Location}) {
			continue
		}
		if !strings.HasSuffix(result.Path, "/") && result.Wildcard() < 0 {
			return errOnePlace(path.Base(result.Path))
		}
		task.Results[i].Location = result.Location.Below(index + "/")
	}
	return nil
}

func errOnePlace(name string) error {
	return fmt.Errorf("all runs would send %s to the same place: send a directory instead, and end its URL with a slash, so that each run gets its own subdirectory", name)
}

// inDirectory is the URL of a directory within another.
func inDirectory(location, name string) string {
	return ivoa.SplitURL(location).Below(name + "/").String()
}
