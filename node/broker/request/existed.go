package request

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/store"
)

// existed follows the location of a mounted directory that was there when the job was submitted. As part of the request
// it reaches runs, reruns and other sites. Older nodes ignore it, like any fragment that they don't know.
const existed = "existed"

// Existed reports whether a location has that mark.
func Existed(location string) bool {
	_, fragment, _ := strings.Cut(location, "#")
	return slices.Contains(strings.Split(fragment, "&"), existed)
}

// MarkExisted gives a location that mark.
func MarkExisted(location string) string {
	switch {
	case Existed(location):
		return location
	case strings.Contains(location, "#"):
		return location + "&" + existed
	}
	return location + "#" + existed
}

// MarkExisting marks the directories of a request that existed according to some places.
func MarkExisting(req *ivoa.ExecutionRequest, places []store.Place) {
	_, live := Live(req)
	for i, d := range req.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is && live[i] {
			if at, _, _ := ivoa.ParseStored(simple.Location); store.Existed(places, at) {
				simple.Location = MarkExisted(simple.Location)
			}
		}
	}
}

// UnmarkExisting lets the directories of a request be missing.
func UnmarkExisting(req *ivoa.ExecutionRequest) {
	for _, d := range req.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is && Existed(simple.Location) {
			simple.Location = strings.TrimSuffix(strings.TrimSuffix(simple.Location, "#"+existed), "&"+existed)
		}
	}
}
