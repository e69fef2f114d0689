package request

import (
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
)

// sif notes what an image needs that has locations for Apptainer. If all are files of a site, the
// need is KindSIF#LOCATION LOCATION…, which an executor meets that has one of them.
func (j *judge) sif(at string, image *ivoa.DockerImage) {
	if !slices.ContainsFunc(image.Locations, imagename.IsSIF) {
		return
	}
	if image.Digest != "" {
		j.object(ivoa.MessageNotSupported, "{path}: the digest of a SIF image isn't checked; leave it out, or write it into an oras:// location", "path", at+"/digest")
	}
	j.DataKinds = AddOnce(j.DataKinds, despatch.KindSIF)
	if !slices.ContainsFunc(image.Locations, func(location string) bool {
		file, is := imagename.File(location)
		return !is || imagename.Within(file, ivoa.ImageDirectory)
	}) {
		j.DataKinds = AddOnce(j.DataKinds, despatch.KindSIF+LocatedAt+strings.Join(image.Locations, " "))
	}
}

// NeededImageFiles reports whether a need is that of an image in a site's directories, and returns its paths.
func NeededImageFiles(need string) (files []string, is bool) {
	locations, is := strings.CutPrefix(need, despatch.KindSIF+LocatedAt)
	if !is {
		return nil, false
	}
	for location := range strings.FieldsSeq(locations) {
		file, _ := imagename.File(location)
		files = append(files, file)
	}
	return files, true
}
