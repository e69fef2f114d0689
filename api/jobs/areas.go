package jobs

import (
	"errors"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
)

// An area is a directory that --input or --output names, by a path of the site or by a URL.
const (
	atInput  = atOptions + "/--input"
	atOutput = atOptions + "/--output"
)

// locator translates an area in a store into its location there, and leaves other URLs as they are.
type locator func(area ivoa.Location) (ivoa.Location, error)

func (h *Handlers) locator(caller identity.Caller) locator {
	return func(area ivoa.Location) (ivoa.Location, error) {
		if h.Stores == nil {
			return area, nil
		}
		return h.Stores.Find(caller, area)
	}
}

// addAreas has the input area mounted, and the results sent to the output area.
func addAreas(r *ivoa.ExecutionRequest, o options, locate locator) error {
	if o.input != "" {
		data, err := areaData(atInput, o.input, locate)
		if err != nil {
			return err
		}
		// A directory that is read appears under its name in its volume.
		data.Location = data.Location.WithName(path.Base(inputDirectory))
		r.Data = append(r.Data, data)
		mount(r, atInput, path.Dir(inputDirectory), ivoa.ReadOnly)
	}
	if o.output != "" {
		data, err := areaData(atOutput, o.output, locate)
		if err != nil {
			return err
		}
		data.Storage = outputDirectory
		r.Data = append(r.Data, data)
		mount(r, atOutput, outputDirectory, ivoa.WriteOnly)
	}
	return nil
}

// addWorkArea mounts a directory that is both input and output, so that the job works in it.
// The directory also has its own path, which run_rapthor puts into the job's variables.
func addWorkArea(r *ivoa.ExecutionRequest, directory string, locate locator) error {
	data, err := areaData(atInput, directory, locate)
	if err != nil {
		return err
	}
	r.Data = append(r.Data, data)
	for _, at := range []string{inputDirectory, outputDirectory, path.Clean(directory)} {
		mount(r, atInput, at, ivoa.ReadWrite)
	}
	return nil
}

// areaData names the resource after its parameter, so that the broker's messages do.
func areaData(parameter, area string, locate locator) (*ivoa.SimpleDataResource, error) {
	if !strings.HasPrefix(area, "/") && strings.ContainsAny(area, "?#") {
		return nil, invalid(parameter, "the URL of a directory has neither ? nor #")
	}
	location, err := locate(ivoa.ParseLocation(strings.TrimSuffix(area, "/") + "/"))
	if wrong := new(problem.Problem); errors.As(err, &wrong) {
		return nil, invalid(parameter, "%s", wrong.Detail)
	}
	if err != nil {
		return nil, err
	}
	switch scheme, _, _ := strings.Cut(location.Unredacted(), "://"); {
	case scheme == ivoa.SchemeSent:
	case parameter == atOutput && (scheme == "dav" || scheme == "davs"):
		location = location.Replace("dav", "http")
	default:
		return nil, invalid(parameter, "this directory is in no store of this node; ask its operator for one, or name it as starling://NODE/STORE/PATH")
	}
	data := &ivoa.SimpleDataResource{Component: ivoa.Component{Kind: ivoa.KindSimpleData}, Location: location}
	data.NeedMeta().Name = parameter
	return data, nil
}
