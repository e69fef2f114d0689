//go:build linux

package rootless

import (
	"cmp"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/node/executor/container"
	"starling/node/executor/work"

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

func (charliecloud) command(c *Container, image string) (argv, environment []string, err error) {
	if c.Offline {
		return nil, nil, errors.New("this site requires containers without a network, which Charliecloud can't provide (executor.process.network)")
	}
	root, err := os.OpenRoot(unpacked(image))
	if err != nil {
		return nil, nil, err
	}
	defer root.Close()
	var its struct {
		Config container.Config `json:"config"`
	}
	text, err := root.ReadFile("ch/config.pulled.json")
	if err == nil {
		err = json.Unmarshal(text, &its)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("read the image's metadata: %w", err)
	}
	c.lendHome() // all of the image is readable here, so even root's stays
	s, err := c.plan(its.Config, fitsALine)
	if err != nil {
		return nil, nil, err
	}
	if s.byAgent {
		s.program[0], err = copyInMemory(c.Agent) // ch-run has no read-only mounts
		if err != nil {
			return nil, nil, err
		}
	}
	var quoted []string // ch-run removes one pair of quotes
	for _, variable := range slices.Concat([]string{"PATH=" + imagePath}, its.Config.Env, s.variables) {
		quoted = append(quoted, strings.Replace(variable, "=", "='", 1)+"'")
	}
	variables, err := listed(quoted)
	if err != nil {
		return nil, nil, err
	}
	argv = []string{"ch-run", "--storage=" + storage(), "--private-tmp", "--unset-env=*", "--env-no-expand", "--set-env=" + variables, "--cd=" + s.workdir}
	argv = append(argv, fmt.Sprint("--uid=", os.Getuid()), fmt.Sprint("--gid=", os.Getgid())) // not those of withViews
	places := []string{s.workdir}
	var views []string
	for _, b := range c.Binds {
		from, err := c.withoutColon(b.From)
		if err != nil {
			return nil, nil, err
		}
		if b.ReadOnly && b.To != work.HintsPath {
			from, err = os.MkdirTemp(c.dir, "view-")
			if err != nil {
				return nil, nil, err
			}
			views = append(views, b.From, from)
		}
		argv = append(argv, "--bind="+from+":"+b.To)
		places = append(places, b.To)
	}
	for _, place := range places {
		// The image is read-only for containers, and ch-run mounts only on what is there.
		if err := root.MkdirAll(filepath.Join(".", place), 0o755); err != nil {
			return nil, nil, fmt.Errorf("create a mount point for %s in the image: %w", place, err)
		}
	}
	return slices.Concat(withViews(views), argv, []string{image, "--"}, s.program), environ(), nil
}

// withViews begins a command that sees the first directory of each pair at the second, read-only. ch-run has no such
// mounts, so a result that was written beside an input would be lost without a message.
func withViews(pairs []string) []string {
	if len(pairs) == 0 {
		return nil
	}
	const script = `until [ "$1" = ch-run ]; do mount -n --rbind "$1" "$2"; mount -n -o remount,bind,ro "$2"; shift 2; done; exec "$@"`
	return append([]string{"unshare", "--map-root-user", "--mount", "--propagation=slave", "sh", "-ec", script, "sh"}, pairs...)
}

// withoutColon returns a path, or a link to it. For ch-run a bind's source ends at the first colon.
func (c *Container) withoutColon(path string) (string, error) {
	if !strings.Contains(path, ":") {
		return path, nil
	}
	link := filepath.Join(c.dir, "bind-"+rand.Text())
	return link, os.Symlink(path, link)
}

func copyInMemory(path string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	return inMemory(content)
}

// imagePath is where programs are looked for in images that don't say it.
const imagePath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
