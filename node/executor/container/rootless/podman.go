//go:build linux

package rootless

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/executor/container"
	"starling/node/executor/gpu"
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

// Podman lists an image that another job is pulling shortly before it has stored the image's manifest.
const (
	maxInspections = 40
	inspectAgain   = 250 * time.Millisecond
)

// inspect returns a line with an image's digests, and then its configuration.
func (podman) inspect(image string) (string, error) {
	for try := 1; ; try++ {
		described, err := say("podman", "image", "inspect", "--format={{.Digest}}{{range .RepoDigests}} {{.}}{{end}}{{println}}{{json .Config}}", image)
		if err == nil || try == maxInspections || !strings.Contains(err.Error(), "locating item named") {
			return described, err
		}
		time.Sleep(inspectAgain)
	}
}

func (p podman) command(c *Container, image string) (argv, environment []string, err error) {
	own, err := p.inspect(image)
	if err != nil {
		return nil, nil, err
	}
	digests, described, _ := strings.Cut(own, "\n")
	work.Dir(c.dir).NoteImage(strings.Fields(digests)...)
	var config container.Config
	if err := json.Unmarshal([]byte(described), &config); err != nil {
		return nil, nil, fmt.Errorf("read the image's metadata: %w", err)
	}
	if os.Getuid() != 0 { // the container has this user, whom its image doesn't know
		c.lendHome()
		config.Env = withoutRootsHome(config.Env)
	} else if config.IsRoots() {
		config.Env = append([]string{"HOME=/root"}, config.Env...) // Podman implies it
	}
	s, err := c.plan(config, fitsALine)
	if err != nil {
		return nil, nil, err
	}
	variables, err := listed(s.variables)
	if err != nil {
		return nil, nil, err
	}
	argv = []string{
		"podman", "run", "--rm", "--cidfile=" + filepath.Join(c.dir, idFile), "--interactive", "--pull=never", "--log-driver=none",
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
	argv = append(argv, c.mounts(s)...)
	if !s.byAgent {
		argv = append(argv, "--init")
	}
	argv = append(argv, p.gpuOptions(c.GPUs)...)
	if c.Workdir != "" {
		argv = append(argv, "--workdir="+c.Workdir)
	}
	entrypoint, err := json.Marshal(s.program[:1])
	return slices.Concat(argv, []string{"--entrypoint=" + string(entrypoint), image}, s.program[1:]), os.Environ(), err
}

// gpuOptions give a container all of the machine's GPUs. The job's own are all that it can open.
func (podman) gpuOptions(maker gpu.Maker) []string {
	switch maker {
	case gpu.NVIDIA:
		return []string{"--device=nvidia.com/gpu=all"}
	case gpu.AMD: // the device files belong to the groups render and video
		return []string{"--device=/dev/kfd", "--device=/dev/dri", "--group-add=keep-groups"}
	}
	return nil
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
