package workflow

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// PlaceData completes the request for a workflow whose parameters name data in the sites' stores. If its steps can
// have their containers, they go to the data. Otherwise the data become inputs of the engine's session.
// A request that is complete stays as it is.
func PlaceData(req *ivoa.ExecutionRequest, mayRunImage func(string) bool) {
	w, is := req.Executable.(*ivoa.Workflow)
	if !is || len(w.Needs.Data) == 0 || w.Containers == ivoa.ContainersRequired ||
		slices.ContainsFunc(req.Storage, ivoa.IsStoredData) {
		return
	}
	images, unavailable := w.Needs.HintedImages, func(image string) bool { return image == "" || !mayRunImage(image) }
	switch {
	case w.Engine == "" && len(images) > 0 && len(images) <= MaxImages && !slices.ContainsFunc(images, unavailable):
		w.Containers = ivoa.ContainersRequired
	case w.Engine == "" || strings.EqualFold(w.Engine, nameCWLTool):
		mount(req, w.Needs.Data)
	}
}

// StepData returns a request for the data that only a workflow's steps will read, so that they can be looked up beforehand.
func StepData(req *ivoa.ExecutionRequest) *ivoa.ExecutionRequest {
	steps := &ivoa.ExecutionRequest{}
	if w, is := req.Executable.(*ivoa.Workflow); is && len(req.Data) == 0 {
		mount(steps, w.Needs.Data)
	}
	return steps
}

// MaxImages bounds the images that one workflow names.
const MaxImages = 1000

func mount(req *ivoa.ExecutionRequest, locations []ivoa.Location) {
	if req.Compute == nil {
		req.Compute = &ivoa.SimpleComputeResource{Component: ivoa.Component{Kind: ivoa.KindSimpleCompute}}
	}
	storage := &ivoa.SimpleStorageResource{Size: ivoa.Exactly(1)} // sites fit it to what they copy
	storage.Kind, storage.NeedMeta().Name = ivoa.KindSimpleStorage, ivoa.StoredData
	req.Storage = append(req.Storage, storage)
	compute := req.Compute.Mounted()
	for i, location := range locations {
		d := &ivoa.SimpleDataResource{Location: location}
		d.Kind, d.Storage, d.NeedMeta().Name = ivoa.KindSimpleData, ivoa.StoredData, fmt.Sprintf("%s-%d", ivoa.StoredData, i+1)
		// Neighbours stay neighbours. The driver computes the same path, in locations.py.
		parent, _ := path.Split(strings.TrimSuffix(location.Unredacted(), "/"))
		sum := sha256.Sum256([]byte(parent))
		v := &ivoa.SimpleVolumeMount{Path: fmt.Sprintf("/%s/%x", ivoa.StoredData, sum[:8]), Mode: ivoa.ReadOnly, Resource: d.Name()}
		v.Kind = ivoa.KindSimpleVolume
		req.Data, compute.Volumes = append(req.Data, d), append(compute.Volumes, v)
	}
}
