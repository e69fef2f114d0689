//go:build linux

package rootless

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"golang.org/x/sys/unix"

	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// podman runs containers as children of a process of its own, conmon.
type podman struct{}

func (podman) program() string { return "podman" }

func (podman) obtain(c *Container, location string) (string, error) {
	name, err := nameOf(location, c.Digest)
	if err != nil {
		return "", err
	}
	if _, err := say("podman", "image", "exists", name); err == nil {
		return name, nil
	}
	_, err = say("podman", "pull", "--quiet", name)
	return name, err
}

func (podman) command(c *Container, image string) (argv, environment []string, err error) {
	own, err := say("podman", "image", "inspect", "--format={{.Digest}}{{range .RepoDigests}} {{.}}{{end}}{{println}}{{range .Config.Env}}{{println .}}{{end}}", image)
	if err != nil {
		return nil, nil, err
	}
	lines := strings.Split(own, "\n")
	work.Dir(c.dir).NoteImage(strings.Fields(lines[0])...)
	named := lines[1:]
	if os.Getuid() != 0 { // the container has this user, whom its image doesn't know
		c.lendHome()
		named = slices.DeleteFunc(named, func(v string) bool { return strings.HasPrefix(v, "HOME=") && work.IsRootsHome(v[len("HOME="):]) })
	}
	variables, err := listed(c.variables(named))
	if err != nil {
		return nil, nil, err
	}
	argv = []string{
		"podman", "run", "--rm", "--cidfile=" + filepath.Join(c.dir, idFile), "--interactive", "--pull=never", "--log-driver=none", "--init",
		"--cap-drop=all", "--security-opt=no-new-privileges",
		"--security-opt=label=disable", // SELinux would hide the session's directories
		"--http-proxy=false",           // those variables are for the pull
		"--env-file=" + variables,
		fmt.Sprintf("--shm-size=%dg", max(c.MemoryGiB, 1)), // as in Docker and Kubernetes
	}
	for name, resource := range map[string]int{"nofile": unix.RLIMIT_NOFILE, "nproc": unix.RLIMIT_NPROC} {
		// Podman would raise them, which only some machines let it do.
		var limit unix.Rlimit
		if err := unix.Getrlimit(resource, &limit); err != nil {
			return nil, nil, err
		}
		argv = append(argv, fmt.Sprintf("--ulimit=%s=%d:%d", name, int64(limit.Cur), int64(limit.Max)))
	}
	if os.Getuid() != 0 {
		argv = append(argv, "--userns=keep-id")
	}
	network := "host"
	if c.Offline {
		network = "none"
	}
	argv = append(argv, "--network="+network)
	for _, b := range c.Binds {
		argv = append(argv, "--volume="+b.From+":"+b.To+":"+b.mode())
	}
	if c.GPUs {
		argv = append(argv, "--device=nvidia.com/gpu=all") // the job's own are all that it can open
	}
	if c.Workdir != "" {
		argv = append(argv, "--workdir="+c.Workdir)
	}
	if c.Entrypoint != "" {
		text, err := json.Marshal([]string{c.Entrypoint})
		if err != nil {
			return nil, nil, err
		}
		argv = append(argv, "--entrypoint="+string(text))
	}
	return append(append(argv, image), c.Command...), os.Environ(), nil
}

// idFile holds the container's id, in its directory. It is for those that are killed: others are
// removed before podman ends.
const idFile = "container.id"

// depth is that below conmon, which leaves podman's tree, and the container's init.
func (podman) depth() int { return shim.StrayDepth + 2 }

func (podman) remove(dir string) error {
	id := filepath.Join(dir, idFile)
	if _, err := os.Stat(id); err != nil {
		return nil // it was never made
	}
	_, err := say("podman", "rm", "--force", "--ignore", "--time=0", "--volumes", "--cidfile="+id)
	return errors.Join(err, os.Remove(id))
}

func (b Bind) mode() string {
	if b.ReadOnly {
		return "ro"
	}
	return "rw"
}
