package container

import (
	"fmt"
	"regexp"

	"starling/api/ivoa/imagename"
	"starling/node/executor/work"
)

// Image says where an image is found and what it must be.
type Image struct {
	Locations []string `json:"locations"` // imagename.Check takes each of them
	Digest    string   `json:"digest"`    // "sha256:" and 64 hexadecimal digits, or ""
	Platform  Platform `json:"platform"`
}

// Platform is what an image must have been built for; what is absent means
// linux on amd64.
type Platform struct {
	Architecture string `json:"architecture"`
	OS           string `json:"os"`
}

// Complete is the platform with its defaults, in the words of images.
func (p Platform) Complete() Platform {
	if p.OS == "" {
		p.OS = "linux"
	}
	switch p.Architecture {
	case "", "x86_64":
		p.Architecture = "amd64"
	case "aarch64":
		p.Architecture = "arm64"
	}
	return p
}

var digest = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)

func (i *Image) check(check *work.Check) {
	if len(i.Locations) == 0 || len(i.Locations) > imagename.MaxLocations {
		check.Fail(fmt.Errorf("the image has %d locations; give 1 to %d", len(i.Locations), imagename.MaxLocations))
	}
	for _, location := range i.Locations {
		check.Fail(imagename.Check(location))
	}
	if i.Digest != "" && !digest.MatchString(i.Digest) {
		check.Fail(fmt.Errorf(`the image's digest %.100q is not "sha256:" and 64 hexadecimal digits`, i.Digest))
	}
}
