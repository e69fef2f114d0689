package imagename

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPatternsAreOfImages(t *testing.T) {
	for pattern, images := range map[string][2][]string{
		"*":                         {{"debian", "ghcr.io/a/b:1", "debian@" + digest}, {"", "No Image"}},
		"python":                    {{"python", "python:3.12", "docker.io/library/python", "docker://python"}, {"python2", "x/python", "ghcr.io/python"}},
		"python:3.*":                {{"python:3.12", "index.docker.io/library/python:3.1"}, {"python", "python:2.7"}},
		"snakemake/*":               {{"snakemake/snakemake:v7", "docker.io/snakemake/x"}, {"ghcr.io/snakemake/x"}},
		"ghcr.io/ska/*:1.*":         {{"ghcr.io/ska/a/b:1.2"}, {"ghcr.io/ska/a:2", "evil.com/ghcr.io/ska/a:1.2"}},
		"docker.io/library/debian*": {{"debian:12", "debian-x"}, {"x/debian"}},
		"docker.io/python:3-slim":   {{"docker.io/python:3-slim", "python:3-slim"}, {"python", "ghcr.io/python:3-slim"}},
		"docker.io/*":               {{"python", "snakemake/x"}, {"ghcr.io/a/b"}},
		"a*b*a":                     {{"aba", "axbxa"}, {"ab", "aa"}},
	} {
		for _, image := range images[0] {
			assert.True(t, Matches(pattern, image), "%s: %s", pattern, image)
		}
		for _, image := range images[1] {
			assert.False(t, Matches(pattern, image), "%s: %s", pattern, image)
		}
	}
}
