//go:build linux

package rootless

import (
	"encoding/json/v2"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"starling/node/executor/container"
	"starling/node/executor/work"
)

// runscript is the program of an image for Apptainer.
const runscript = "/.singularity.d/runscript"

// sifMetadata joins the two JSON objects of a SIF: the configuration of the Docker image that it was made of, and
// Apptainer's own. Either may be missing.
type sifMetadata struct {
	container.Config
	Data struct {
		Attributes struct {
			Runscript   string            `json:"runscript"`
			Environment map[string]string `json:"environment"` // scripts, by their paths
		} `json:"attributes"`
	} `json:"data"`
}

// describe reads what an image says of itself.
func (a apptainer) describe(image string) (container.Config, error) {
	var m sifMetadata
	if root, err := os.OpenRoot(image); err == nil {
		defer root.Close()
		m.Data.Attributes.Environment = environmentScripts(root.FS())
		return m.config(), nil
	}
	objects, _ := say(a.program(), "sif", "list", image) // images of older formats have none
	for line := range strings.Lines(objects) {
		if !strings.HasSuffix(strings.TrimSpace(line), "|JSON.Generic") {
			continue
		}
		text, err := say(a.program(), "sif", "dump", strings.Fields(line)[0], image)
		if err != nil {
			return container.Config{}, fmt.Errorf("read the image's metadata: %w", err)
		}
		_ = json.Unmarshal([]byte(text), &m) // its author may have added objects of any shape
	}
	return m.config(), nil
}

// environmentScripts reads those of an unpacked image. Apptainer reports one that can't be read.
func environmentScripts(image fs.FS) map[string]string {
	scripts := map[string]string{}
	names, _ := fs.Glob(image, ".singularity.d/env/*.sh")
	for _, name := range names {
		text, _ := fs.ReadFile(image, name)
		scripts[name] = string(text)
	}
	return scripts
}

// config describes the image as Docker would. Variables that only its scripts set are listed without their values.
func (m sifMetadata) config() container.Config {
	c, own := m.Config, m.Data.Attributes
	fromDocker := len(c.Env)+len(c.Entrypoint)+len(c.Cmd) > 0 && strings.HasPrefix(own.Runscript, "#!/bin/sh\nOCI_ENTRYPOINT=")
	if !fromDocker {
		c.Entrypoint, c.Cmd = []string{runscript}, nil
		if c.WorkingDir == "" { // such images expect to start where they can write
			c.WorkingDir = work.HomePath
		}
	}
	assignment := regexp.MustCompile(`(?m)^\s*(?:export\s+)?(\w+)=(.*)`)
	for path, script := range own.Environment {
		for _, match := range assignment.FindAllStringSubmatch(script, -1) {
			name, value := match[1], match[2]
			// A=${A:-1} asks for the job's value. Docker's ENV has that form too, and counts as set, except for HOME:
			// Apptainer always has one.
			asks := strings.Contains(value, "$"+name) || strings.Contains(value, "${"+name)
			if !asks || name != "HOME" && strings.HasSuffix(path, "docker2singularity.sh") {
				c.Env = append(c.Env, name+"=")
			}
		}
	}
	return c
}
