package notebook

import (
	_ "embed"
	"fmt"
	"maps"
	"net/url"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
)

const (
	// Directory is what a notebook shows, and what is kept of it.
	Directory = "/work"
	// Port is the one at which it is reached, and so the name of its connector.
	Port = 8888
	// TokenVariable, in its environment, has the token that it wants to see.
	TokenVariable = "JUPYTER_TOKEN"
)

// Path is where a session's notebook is seen, at every node.
func Path(session identity.UUID) string {
	return "/sessions/" + session.String() + "/connect/" + strconv.Itoa(Port) + "/"
}

// Site says how notebooks are started at a site.
type Site struct {
	Key Key
	// Path lists directories in which the site's own Jupyter is looked for, before those of the
	// system.
	Path string
	// Idle is how long no kernel works before a notebook ends of which nothing else is said;
	// 0: it doesn't.
	Idle time.Duration
}

// systemPath is where programs are looked for, as processes do.
const systemPath = "/usr/local/bin:/usr/bin:/bin"

func (s Site) path() string {
	if s.Path == "" {
		return systemPath
	}
	return s.Path + ":" + systemPath
}

// Installed reports whether this machine has a Jupyter.
func (s Site) Installed() bool {
	for dir := range strings.SplitSeq(s.path(), ":") {
		for _, program := range []string{"jupyter-lab", "jupyter-notebook"} {
			if found, err := exec.LookPath(filepath.Join(dir, program)); err == nil && filepath.IsAbs(found) {
				return true
			}
		}
	}
	return false
}

// start is a shell script that starts the Jupyter that it finds; configure is its configuration,
// which Jupyter runs.
var (
	//go:embed start.sh
	start string
	//go:embed configure.py
	configure string
)

// Program is what an attempt at a notebook runs: a container where it names an image, or else a
// process.
func (s Site) Program(n *ivoa.JupyterNotebook, session, attempt identity.UUID) ivoa.Executable {
	environment := maps.Clone(n.Environment)
	if environment == nil {
		environment = map[string]string{}
	}
	idle := s.Idle
	if n.Idle != "" {
		idle, _ = ivoa.ParseDuration(n.Idle) // the request was read before
	}
	maps.Copy(environment, map[string]string{
		TokenVariable:       s.Key.token(session, attempt),
		"NOTEBOOK_BASE":     Path(session),
		"NOTEBOOK_LOCATION": n.Location,
		"NOTEBOOK_IDLE":     strconv.Itoa(int(idle.Seconds())),
	})
	command := []string{"-c", start, "notebook", configure}
	yes, port := true, int32(Port)
	network := &ivoa.DockerNetwork{Ports: []ivoa.DockerPort{{
		Access: &yes, Internal: &ivoa.DockerInternalPort{Port: &port}, Protocol: "HTTP", Path: Path(session),
	}}}
	if n.Image == nil {
		if s.Path != "" && environment["PATH"] == "" {
			environment["PATH"] = s.path()
		}
		p := &ivoa.Process{Command: append([]string{"sh"}, command...), Environment: environment, Network: network}
		p.Kind, p.Workdir = ivoa.KindProcess, Directory
		return p
	}
	// The image's own entry point may be anything, Jupyter included.
	c := &ivoa.DockerContainer{Image: n.Image, Entrypoint: "sh", Command: command, Environment: environment, Network: network}
	c.Kind, c.Workdir = ivoa.KindDockerContainer, Directory
	return c
}

// CheckLocation says why a notebook can't be opened from a location; nil: it can.
func CheckLocation(location string) error {
	u, err := url.Parse(location)
	if err != nil {
		return fmt.Errorf("%.200q is no URL", location)
	}
	switch u.Scheme {
	case "http", "https":
		if u.Host != "" && path.Base(u.Path) != "/" && path.Base(u.Path) != "." {
			return nil
		}
	case "file":
		if u.Host == "" && path.Clean(u.Path) == u.Path && strings.HasPrefix(u.Path, Directory+"/") {
			return nil
		}
	}
	return fmt.Errorf("%.200q is neither the URL of a notebook, as https://example.org/fit.ipynb, nor a file of the job, as file://%s/fit.ipynb", location, Directory)
}
