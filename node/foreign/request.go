package foreign

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/scheduling"
)

// Request is a request in the schema's terms alone.
type Request struct {
	document *ivoa.ExecutionRequest
	demand   scheduling.Demand
	// Unreturned are the paths of its writable volumes. The API has no way to get files back.
	Unreturned []string
}

// NewRequest reduces a request to what the schema has. It changes the document, which must have
// been parsed without objections before; demand is what that found. The error says what a
// broker would ignore.
//
// Limits on costs and metrics aren't passed on: a seller needn't know them, and offers are
// filtered here.
func NewRequest(r *ivoa.ExecutionRequest, demand scheduling.Demand) (*Request, error) {
	r.Costs, r.Metrics, r.Notify, r.Synced, r.RerunOf, r.Membership = nil, nil, nil, nil, "", ivoa.Membership{} // this node's business
	if err := reduceExecutable(r.Executable); err != nil {
		return nil, err
	}
	for i, d := range r.Data {
		var err error
		if r.Data[i], err = reduceData(d); err != nil {
			return nil, fmt.Errorf("the data %s %w", cmp.Or(d.Base().Name(), fmt.Sprint(i+1)), err)
		}
	}
	if r.Compute == nil {
		r.Compute = &ivoa.SimpleComputeResource{}
	}
	compute, simple := r.Compute.(*ivoa.SimpleComputeResource)
	switch {
	case !simple || compute.Machines > 0:
		return nil, errors.New("the IVOA API has no jobs on several machines")
	case len(compute.Extras) > 0:
		return nil, errors.New("the IVOA API has no GPUs or other attributes of machines")
	}
	if err := onlySchema(r); err != nil {
		return nil, err
	}
	fillDefaults(r, compute, demand)
	reduced := &Request{document: r, demand: demand}
	for _, v := range compute.Volumes {
		volume, simple := v.(*ivoa.SimpleVolumeMount)
		switch {
		case !simple || volume.Mode == ivoa.WriteOnly:
			return nil, errors.New("the IVOA API can't send results anywhere")
		case volume.Mode.Copied():
			return nil, errors.New("the IVOA API has no writable copies of inputs")
		case volume.Mode.Writable():
			reduced.Unreturned = append(reduced.Unreturned, volume.Path)
		}
	}
	return reduced, nil
}

// fillDefaults spells out this node's defaults, so that the request means the same everywhere.
func fillDefaults(r *ivoa.ExecutionRequest, compute *ivoa.SimpleComputeResource, d scheduling.Demand) {
	// Without a name, the reference crashes where it would refuse a size.
	compute.NeedMeta().Name = cmp.Or(compute.Name(), "starling-compute")
	compute.Cores = &ivoa.Range{Min: &d.Min.Cores, Max: new(max(d.Min.Cores, d.Max.Cores))}
	compute.Memory = &ivoa.Range{Min: &d.Min.Memory, Max: new(max(d.Min.Memory, d.Max.Memory))}
	requested := &ivoa.RequestedSchedule{Duration: ivoa.FormatDuration(d.Duration.Duration())}
	if d.Start.Earliest > 0 {
		const longest = 365 * 24 * time.Hour // the schema has no open intervals
		from := d.Start.Earliest.Time()
		requested.Start = ivoa.FormatStart(ivoa.Interval{Start: from, End: min(d.Start.Latest, scheduling.InstantOf(from.Add(longest))).Time()})
	}
	r.Schedule = &ivoa.RequestSchedule{Requested: requested}
}

func reduceExecutable(e ivoa.Executable) error {
	switch e := e.(type) {
	case *ivoa.DockerContainer:
		if e.Network != nil && len(e.Network.Ports) > 0 {
			return errors.New("this node can't forward the ports of a job there")
		}
		e.Labels, e.Network = nil, nil                           // labels stay with the session here
		if len(e.Image.Locations) == 1 && e.Image.Digest == "" { // the reference requires the field
			_, e.Image.Digest, _ = strings.Cut(e.Image.Locations[0], "@")
		}
		return reachableImage(e.Image.Locations...)
	case *ivoa.SingularityContainer:
		return reachableImage(e.Location)
	case *ivoa.JupyterNotebook:
		return errors.New("this node can't forward connections to a notebook there")
	case *ivoa.Process:
		return errors.New("the IVOA API runs only containers, and the request names no image")
	}
	return fmt.Errorf("the IVOA API has no executable of the kind %s", ivoa.ShortKind(e.Base().Kind))
}

func reachableImage(locations ...string) error {
	for _, at := range locations {
		if strings.HasPrefix(at, "/") || isLocal(at) {
			return errors.New("the image is a file within this federation")
		}
	}
	return nil
}

// isLocal reports whether a URL means something only within the federation.
func isLocal(location string) bool {
	scheme, _, _ := strings.Cut(strings.ToLower(location), ":")
	return scheme == ivoa.SchemeSent || scheme == "file"
}

// reduceData puts what catalogues have found into the schema's own fields. Those have room for
// one file; a dataset goes by its name.
func reduceData(d ivoa.DataResource) (ivoa.DataResource, error) {
	found := d.Place().Found
	d.Place().Found = nil
	if simple, is := d.(*ivoa.SimpleDataResource); is {
		switch {
		case isLocal(simple.Location.Unredacted()):
			return nil, errors.New("are files within this federation, and the IVOA API has no uploads")
		case simple.Location.HasOptions():
			return nil, errors.New("have a checksum or an option after #, which the IVOA API would ignore")
		}
	}
	if found == nil || len(found.Files) != 1 || found.Files[0].Name != "" {
		return d, nil
	}
	file := found.Files[0]
	copies := slices.DeleteFunc(file.Copies, func(c ivoa.FoundCopy) bool { return c.Tape || c.Area != "" || !isWeb(c.Location) })
	if r, is := d.(*ivoa.RucioDataResource); is && r.Rucio != nil { // the same, with fields for replicas
		r.Kind = ivoa.KindSkaoData
		d = &ivoa.SkaoDataResource{Component: r.Component, Lifecycle: r.Lifecycle, Placement: r.Placement,
			Skao: &ivoa.Skao{Namespace: r.Rucio.Scope, ObjectName: r.Rucio.Object, ObjectType: ivoa.ObjectFile}}
	}
	switch d := d.(type) {
	case *ivoa.SkaoDataResource:
		describe(d.Skao, file, copies)
	case *ivoa.IvoaDataResource:
		if d.Ivoa != nil && d.Ivoa.DataLink == nil && len(copies) > 0 {
			d.Ivoa.DataLink = &ivoa.DataLink{ID: d.Ivoa.Ivoid, AccessURL: copies[0].Location, Semantics: "#this"}
		}
	}
	return d, nil
}

func describe(object *ivoa.Skao, file ivoa.FoundFile, copies []ivoa.FoundCopy) {
	if object == nil {
		return
	}
	if file.Size > 0 {
		object.DataSize = &file.Size
	}
	if object.Checksum == nil && len(file.Checksums) > 0 {
		object.Checksum = &file.Checksums[0]
	}
	if len(copies) > 0 {
		object.Replicas = nil
	}
	for _, c := range copies {
		object.Replicas = append(object.Replicas, ivoa.SkaoReplica{RSEName: c.Element, DataURL: c.Location})
	}
}

func isWeb(location string) bool {
	u, err := url.Parse(location)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Fragment == ""
}

// schemaMembers are the members that a broker gets, of each object that Starling extends. It lists
// what is allowed, so that no future extension is passed on and silently ignored.
func schemaMembers(path string) []string {
	return strings.Fields(map[string]string{
		"":                 "executable compute storage data schedule",
		"/executable":      "kind meta image privileged command entrypoint environment location",
		"/compute":         "kind meta cores memory volumes",
		"/compute/volumes": "kind meta path mode resource",
		"/storage":         "kind meta size data",
		"/data":            "kind meta storage location endpoint template bucket object rucio ivoa skao",
		"/schedule":        "requested",
	}[path])
}

// onlySchema names the first member of a request that can't be passed on.
func onlySchema(r *ivoa.ExecutionRequest) error {
	encoded, err := ivoa.Encode(ivoa.JSON, r)
	if err != nil {
		return err
	}
	var tree any
	if err := json.Unmarshal(encoded, &tree); err != nil {
		return err
	}
	if path := firstExtension("", tree); path != "" {
		return fmt.Errorf("the request has %s, which can't be passed on over the IVOA API", path)
	}
	return nil
}

func firstExtension(path string, value any) string {
	allowed := schemaMembers(path)
	if len(allowed) == 0 {
		return ""
	}
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if found := firstExtension(path, item); found != "" {
				return found
			}
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if !slices.Contains(allowed, name) {
				return path + "/" + name
			}
			if found := firstExtension(path+"/"+name, value[name]); found != "" {
				return found
			}
		}
	}
	return ""
}
