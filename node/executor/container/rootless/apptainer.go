//go:build linux

package rootless

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
)

// apptainer runs containers in a process tree of its own. It is the name of the program, which
// may be that of its relative, Singularity.
type apptainer string

func (a apptainer) program() string { return string(a) }

// depth is that below Apptainer's own process, and the first of the container.
func (apptainer) depth() int { return 2 }

func (apptainer) remove(string) error { return nil }

// obtain finds an image's file, or has the store pull it.
func (a apptainer) obtain(c *Container, location string) (string, error) {
	if file, is := imagename.File(location); is {
		return c.imageFile(file)
	}
	if scheme, _, is := strings.Cut(location, "://"); !is || scheme == "docker" {
		name, err := nameOf(location, c.Digest)
		if err != nil {
			return "", err
		}
		location = "docker://" + name
	} else if !slices.Contains([]string{"library", "oras", "https", "http"}, scheme) {
		return "", errors.New("images come from docker://, library://, oras://, https:// and file:/// only")
	}
	return store(c.Store).obtain(location, func(file string) error {
		_, err := say(a.program(), "pull", file, location)
		return err
	})
}

// imageFile finds an image that was sent along, or lies in the site's directories. There it may be
// an unpacked one. No link may lead elsewhere: any directory of the machine would do as an image.
func (c *Container) imageFile(file string) (string, error) {
	allowed, sent := c.Directories, imagename.Within(file, ivoa.ImageDirectory)
	if i := slices.IndexFunc(c.Binds, func(b Bind) bool { return b.To == ivoa.ImageDirectory }); sent && i >= 0 {
		allowed, file = []string{c.Binds[i].From}, c.Binds[i].From+strings.TrimPrefix(file, ivoa.ImageDirectory)
	}
	var resolved []string
	for _, dir := range allowed {
		if dir, err := filepath.EvalSymlinks(dir); err == nil {
			resolved = append(resolved, dir)
		}
	}
	// All that is wrong gets one answer, which tells nothing of other files.
	target, err := filepath.EvalSymlinks(file)
	info, failed := os.Stat(target)
	if err != nil || failed != nil || !imagename.Within(target, resolved...) || sent && !info.Mode().IsRegular() {
		return "", errors.New("there is no such image among those that were sent along or that the site has")
	}
	return target, nil
}

func (a apptainer) command(c *Container, image string) (argv, environment []string, err error) {
	action := "run"
	if c.Entrypoint != "" {
		action = "exec"
	}
	argv = []string{
		a.program(), action, "--containall", "--cleanenv", "--no-privs", "--writable-tmpfs",
		"--no-eval", // a shell would read arguments and variables
	}
	if c.Offline {
		argv = append(argv, "--net", "--network=none")
	}
	if c.GPUs {
		argv = append(argv, "--nv")
	}
	if c.Workdir != "" {
		argv = append(argv, "--pwd="+c.Workdir)
	}
	for _, b := range c.Binds {
		argv = append(argv, fmt.Sprintf("--bind=%s:%s:%s", b.From, b.To, b.mode()))
	}
	// Whatever has this prefix means nothing outside the container.
	prefix := strings.ToUpper(a.program()) + "ENV_"
	environment = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "APPTAINERENV_") || strings.HasPrefix(v, "SINGULARITYENV_")
	})
	for _, variable := range c.variables(nil) {
		environment = append(environment, prefix+variable)
	}
	return append(append(argv, image), c.program(nil, nil)...), environment, nil
}
