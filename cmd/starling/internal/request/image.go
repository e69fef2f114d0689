package request

import (
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"starling/api/ivoa"
)

// imageOf reads --image. An absolute path is a file of the site's. A relative one that ends in .sif is
// a file here, which is sent along.
func imageOf(text string) *ivoa.DockerImage {
	switch {
	case path.IsAbs(text):
		text = (&url.URL{Scheme: "file", Path: path.Clean(text)}).String()
	case isSent(text):
		text = (&url.URL{Scheme: "file", Path: path.Join(ivoa.ImageDirectory, filepath.Base(text))}).String()
	}
	return &ivoa.DockerImage{Locations: []string{text}}
}

func isSent(image string) bool {
	return strings.HasSuffix(image, ".sif") && !path.IsAbs(image) && !strings.Contains(image, "://")
}

// sendImage sends the file of --image, if it is one here.
func (b *builder) sendImage(file string) {
	if !isSent(file) {
		return
	}
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		b.wrong("--image", fmt.Errorf("there is no file %s here; write the absolute path for an image that is stored at the site", file))
		return
	}
	name, _, err := b.local(file)
	if b.wrong("--image", err); err == nil {
		b.read(name, ivoa.ImageDirectory)
	}
}
