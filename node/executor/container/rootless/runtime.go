//go:build linux

package rootless

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/distribution/reference"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
	"starling/node/executor/work"
)

// Runtime is a program that runs containers.
type Runtime string

// The values of Runtime.
const (
	Podman       Runtime = "podman"
	Apptainer    Runtime = "apptainer"
	Singularity  Runtime = "singularity"
	Charliecloud Runtime = "charliecloud"
)

// RunsSIF reports whether its images are SIF files.
func (r Runtime) RunsSIF() bool { return r == Apptainer || r == Singularity }

// CountsPIDsAnew reports whether each of its containers has a PID namespace.
func (r Runtime) CountsPIDsAnew() bool { return r != Charliecloud }

// Scratch are the paths at which its containers have directories for temporary files.
func (r Runtime) Scratch() []string {
	if r == Podman { // the image's own /var/tmp is writable, and has room
		return []string{"/tmp", work.HomePath}
	}
	return []string{"/tmp", "/var/tmp", work.HomePath}
}

// Kinds are those of the executables that it runs.
func (r Runtime) Kinds() []string {
	if r.RunsSIF() {
		return []string{ivoa.KindDockerContainer, ivoa.KindSingularityContainer, despatch.KindSIF}
	}
	return []string{ivoa.KindDockerContainer}
}

// runtime is how one of them is used.
type runtime interface {
	program() string
	// obtain makes sure of an image, and returns its name for command.
	obtain(c *Container, location string) (image string, err error)
	command(c *Container, image string) (argv, environment []string, err error)
	// depth is how many processes above the container's program are the runtime's own, as
	// shim.Job counts them.
	depth() int
	// remove removes what is left of a container that has ended.
	remove(dir string) error
}

var runtimes = map[Runtime]runtime{Podman: podman{}, Apptainer: apptainer(Apptainer), Singularity: apptainer(Singularity), Charliecloud: charliecloud{}}

// nameOf is the image's full name: by its digest, where one is given.
func nameOf(location, wanted string) (string, error) {
	name, err := imagename.Parse(location)
	if err != nil {
		return "", err
	}
	if imagename.Contradicts(location, wanted) {
		return "", imagename.ErrOtherDigest
	}
	if exact, is := name.(reference.Digested); is { // some runtimes refuse a tag beside it
		wanted = cmp.Or(wanted, exact.Digest().String())
	}
	if wanted != "" {
		if name, err = reference.WithDigest(reference.TrimNamed(name), digest.Digest(wanted)); err != nil {
			return "", err
		}
	}
	return name.String(), nil
}

// say runs a program that gets an image. The error is what it says last.
func say(program string, args ...string) (string, error) {
	var out, errs bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = &out, &errs, environ()
	err := cmd.Run()
	if err == nil {
		return strings.TrimSpace(out.String()), nil
	}
	lines := strings.Split(strings.TrimSpace(errs.String()), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return "", errors.New(strings.TrimPrefix(last, "Error: "))
	}
	return "", fmt.Errorf("%s: %w", program, err)
}

// fitsALine reports whether a variable can be listed.
func fitsALine(name, value string) bool {
	return !strings.ContainsAny(name, " \t#") && !strings.ContainsAny(name+value, "\n\r")
}

// listed has the container's environment in a file that only this process and the one that it
// becomes can open: everybody on the machine can read a command line.
func listed(environment []string) (path string, err error) {
	var text strings.Builder
	for _, variable := range environment {
		if name, value, _ := strings.Cut(variable, "="); strings.ContainsAny(value, "\n\r") {
			return "", fmt.Errorf("the variable %s has more than one line, which this site's containers don't support", name)
		}
		text.WriteString(variable + "\n")
	}
	return inMemory([]byte(text.String()))
}

// inMemory makes a file that stays open in the program that this process becomes.
func inMemory(content []byte) (path string, err error) {
	fd, err := unix.MemfdCreate("starling", 0)
	if err != nil {
		return "", err
	}
	if _, err := unix.Write(fd, content); err != nil {
		return "", err
	}
	return fmt.Sprintf("/proc/self/fd/%d", fd), nil
}

// user is who runs containers, and environ is this process's environment with that name: some
// runtimes insist on one.
func user() string { return cmp.Or(os.Getenv("USER"), fmt.Sprint(os.Getuid())) }

func environ() []string { return append(os.Environ(), "USER="+user()) }
