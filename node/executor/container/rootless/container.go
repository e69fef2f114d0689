//go:build linux

package rootless

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"starling/node/executor/gpu"
	"starling/node/executor/work"
)

// Container is one to run.
type Container struct {
	Runtime Runtime `json:"runtime"`
	// Locations are where the image may be, as imagename.Parse takes them; Digest is the one
	// that it must have, or "".
	Locations []string `json:"locations"`
	Digest    string   `json:"digest,omitempty"`
	// Entrypoint and Command are the user's. Without them, the image's count, as in Docker.
	Entrypoint  string    `json:"entrypoint,omitempty"`
	Command     []string  `json:"command,omitempty"`
	Environment []string  `json:"environment"`
	Defaults    []string  `json:"defaults"` // variables for which the image may have better values
	Workdir     string    `json:"workdir,omitempty"`
	Binds       []Bind    `json:"binds"`              // the outer before the inner
	GPUs        gpu.Maker `json:"gpuMaker,omitempty"` // "": it has none; 0.6 has a boolean under "gpus"
	MemoryGiB   int64     `json:"memoryGiB,omitempty"`
	Offline     bool      `json:"offline,omitempty"` // it gets no network
	// Store is where SIF images are kept that were pulled, and Directories where the site has its own.
	Store       string   `json:"store,omitempty"`
	Directories []string `json:"directories,omitempty"`
	// Agent is this program's file. With a Serial other than 0, the agent gives the container process ids of its own.
	Agent  string `json:"agent"`
	Serial uint32 `json:"serial,omitempty"`

	dir string
}

// Bind is a directory of the machine in the container.
type Bind struct {
	From     string `json:"from"`
	To       string `json:"to"`
	ReadOnly bool   `json:"readOnly,omitempty"`
}

// file is a Container in a directory, for Enter. It may hold secrets.
const file = "container.json"

// Prepare has Enter run a container, whose directory this is.
func (c *Container) Prepare(dir string) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, file), text, 0o600)
}

// statusOwn is the exit status where a container can't be had, as Podman and Docker have it.
const statusOwn = 125

// Enter gets the image of a prepared container and becomes the program that runs it. It returns
// where that can't be, with an exit status; the last line of stderr then tells the user why.
func Enter(dir string) int {
	c := &Container{dir: dir}
	text, err := os.ReadFile(filepath.Join(dir, file))
	if err == nil {
		err = errors.Join(json.Unmarshal(text, c), os.Remove(filepath.Join(dir, file)))
	}
	if err == nil {
		err = c.run()
	}
	fmt.Fprintln(os.Stderr, err)
	return statusOwn
}

// Depth is shim.Job's.
func (c *Container) Depth() int { return runtimes[c.Runtime].depth() }

// Remove removes what the runtime keeps of a container that has ended.
func (c *Container) Remove(dir string) {
	if err := runtimes[c.Runtime].remove(dir); err != nil {
		fmt.Fprintln(os.Stderr, "the container can't be cleaned up:", err)
	}
}

// run returns only where it fails.
func (c *Container) run() error {
	r, known := runtimes[c.Runtime]
	if !known {
		return fmt.Errorf("containers can't be run by %q", c.Runtime)
	}
	if _, err := exec.LookPath(r.program()); err != nil {
		return fmt.Errorf("this cluster machine can't run containers: %s isn't installed", r.program())
	}
	image, err := c.obtain(r)
	if err != nil {
		return err
	}
	argv, environment, err := r.command(c, image)
	if err != nil {
		return err
	}
	program, err := exec.LookPath(argv[0])
	if err != nil {
		return fmt.Errorf("this cluster machine can't run containers: %w", err)
	}
	return fmt.Errorf("run %s: %w", program, unix.Exec(program, argv, environment))
}

// variables are the container's environment, where the image has one of its own.
func (c *Container) variables(image []string) []string {
	all := slices.Clone(c.Environment)
	for _, variable := range c.Defaults {
		name, _, _ := strings.Cut(variable, "=")
		if !sets(image, name) {
			all = append(all, variable)
		}
	}
	return all
}

func sets(environment []string, name string) bool {
	return slices.ContainsFunc(environment, func(variable string) bool { return strings.HasPrefix(variable, name+"=") })
}

// lendHome gives the container a HOME, unless the request or the image names one.
func (c *Container) lendHome() {
	if !sets(c.Environment, "HOME") {
		c.Defaults = append(c.Defaults, "HOME="+work.HomePath)
	}
}

// obtain finds the image at the first location that has it.
func (c *Container) obtain(r runtime) (image string, err error) {
	var reasons []string
	for _, location := range c.Locations {
		if image, err = r.obtain(c, location); err == nil {
			return image, nil
		}
		reasons = append(reasons, fmt.Sprintf("%s: %v", location, err))
	}
	return "", fmt.Errorf("the image can't be pulled: %s", strings.Join(reasons, "; "))
}
