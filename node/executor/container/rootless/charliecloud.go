//go:build linux

package rootless

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-json-experiment/json"
	"golang.org/x/sys/unix"
)

// charliecloud becomes the container's program, in namespaces of its own.
type charliecloud struct{}

func (charliecloud) program() string     { return "ch-run" }
func (charliecloud) depth() int          { return 0 }
func (charliecloud) remove(string) error { return nil }

// storage is the directory that ch-image keeps images in.
func storage() string { return cmp.Or(os.Getenv("CH_IMAGE_STORAGE"), "/var/tmp/"+user()+".ch") }

// unpacked is the directory of an image.
func unpacked(name string) string {
	return filepath.Join(storage(), "img", strings.NewReplacer("/", "%", ":", "+").Replace(name))
}

func (charliecloud) obtain(c *Container, location string) (string, error) {
	name, err := nameOf(location, c.Digest)
	if err != nil {
		return "", err
	}
	// Other jobs of this machine may be pulling the same: ch-image doesn't wait for them.
	lock, err := os.OpenFile(storage()+".starling-lock", os.O_CREATE|os.O_RDWR|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return "", err
	}
	if _, err := os.Stat(unpacked(name)); err == nil {
		return name, nil
	}
	_, err = say("ch-image", "--storage="+storage(), "pull", name)
	return name, err
}

// pulled is what an image says of itself, as far as it matters here.
type pulled struct {
	Config struct {
		Entrypoint []string `json:"Entrypoint"`
		Cmd        []string `json:"Cmd"`
		Env        []string `json:"Env"`
		WorkingDir string   `json:"WorkingDir"`
	} `json:"config"`
}

func (charliecloud) command(c *Container, image string) (argv, environment []string, err error) {
	if c.Offline {
		return nil, nil, errors.New("containers can't be kept from the network by Charliecloud, as this site wants it (executor.process.network)")
	}
	root, err := os.OpenRoot(unpacked(image))
	if err != nil {
		return nil, nil, err
	}
	defer root.Close()
	var its pulled
	text, err := root.ReadFile("ch/config.pulled.json")
	if err == nil {
		err = json.Unmarshal(text, &its)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read what the image says of itself: %w", err)
	}
	program := c.program(its.Config.Entrypoint, its.Config.Cmd)
	if len(program) == 0 {
		return nil, nil, errors.New("the image names no program: give a command")
	}
	c.lendHome() // all of the image is readable here, so even root's stays
	variables, err := listed(append(append([]string{"PATH=" + imagePath}, its.Config.Env...), c.variables(its.Config.Env)...))
	if err != nil {
		return nil, nil, err
	}
	cwd := cmp.Or(c.Workdir, its.Config.WorkingDir, "/")
	argv = []string{"ch-run", "--storage=" + storage(), "--private-tmp", "--unset-env=*", "--env-no-expand", "--set-env=" + variables, "--cd=" + cwd}
	// The image is read-only for containers, and ch-run mounts only on what is there.
	places := []string{cwd}
	for _, b := range c.Binds {
		argv = append(argv, "--bind="+b.From+":"+b.To)
		places = append(places, b.To)
	}
	for _, place := range places {
		if inner := strings.Trim(filepath.Clean(place), "/"); inner != "" {
			if err := root.MkdirAll(inner, 0o755); err != nil {
				return nil, nil, fmt.Errorf("make a place for %s in the image: %w", place, err)
			}
		}
	}
	return append(append(argv, image, "--"), program...), environ(), nil
}

// imagePath is where programs are looked for in images that don't say it.
const imagePath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// program is what runs, by the image's own entrypoint and command, as Docker has it.
func (c *Container) program(entrypoint, command []string) []string {
	if c.Entrypoint != "" {
		return append([]string{c.Entrypoint}, c.Command...)
	}
	if len(c.Command) > 0 {
		command = c.Command
	}
	return append(append([]string{}, entrypoint...), command...)
}
