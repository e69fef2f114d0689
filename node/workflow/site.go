package workflow

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// Site has the engines of a node, and what their runs need of it. It is safe for concurrent
// use.
type Site struct {
	Node identity.NodeName
	// TES is the URL to which engines send the steps of workflows.
	TES string
	Key Key

	engines []Engine
	looked  map[string]*look
}

// look is what was found out about an engine.
type look struct {
	once    sync.Once
	works   bool
	said    string // the last line that its check has printed
	asked   sync.Once
	version string
}

// NewSite returns a site with those of the engines that are installed.
func NewSite(node identity.NodeName, engines []Engine, tes string, key Key) *Site {
	s := &Site{Node: node, TES: tes, Key: key, looked: map[string]*look{}}
	for _, e := range engines {
		if e.find(e.Command[0]) != "" && e.find(e.versionCommand()[0]) != "" {
			s.engines = append(s.engines, e)
			s.looked[e.Name] = &look{}
		}
	}
	return s
}

// Any reports whether engines are installed, whether they work or not.
func (s *Site) Any() bool { return s != nil && len(s.engines) > 0 }

// Engines are those that work. What each needs is looked at when it is first asked for, which
// may take a second.
func (s *Site) Engines(ctx context.Context) []Engine {
	if s == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.engines), func(e Engine) bool {
		l := s.looked[e.Name]
		l.once.Do(func() {
			said, err := e.ask(context.WithoutCancel(ctx), e.Needs)
			l.works, l.said = err == nil, said
		})
		return !l.works
	})
}

// Unusable says why an installed engine for a language doesn't work; "": there is none that says so.
func (s *Site) Unusable(ctx context.Context, language string) string {
	if s == nil {
		return ""
	}
	s.Engines(ctx) // which looks at each
	for _, e := range s.engines {
		if l := s.looked[e.Name]; e.Takes(language) && !l.works && l.said != "" {
			return fmt.Sprintf("its %s can't be used: %.300s", e.Name, l.said)
		}
	}
	return ""
}

// Version is that of an engine, as it says itself; "": it doesn't.
func (s *Site) Version(ctx context.Context, e Engine) string {
	l := s.looked[e.Name]
	l.asked.Do(func() {
		said, _ := e.ask(context.WithoutCancel(ctx), e.versionCommand())
		words := strings.Fields(said)
		if len(words) > 0 {
			l.version = words[len(words)-1]
		}
	})
	return l.version
}

func (e Engine) versionCommand() []string {
	if len(e.Version) > 0 {
		return e.Version
	}
	return []string{e.Command[0], "--version"}
}

// systemPath is where programs are looked for, as sessions do.
const systemPath = "/usr/local/bin:/usr/bin:/bin"

func (e Engine) path() string {
	if path := e.Environment["PATH"]; path != "" {
		return path
	}
	return systemPath
}

// find is the file of a program; "": there is none.
func (e Engine) find(program string) string {
	if filepath.IsAbs(program) {
		found, _ := exec.LookPath(program)
		return found
	}
	for dir := range strings.SplitSeq(e.path(), ":") {
		if found, err := exec.LookPath(filepath.Join(dir, program)); err == nil && filepath.IsAbs(found) {
			return found
		}
	}
	return ""
}

// patience is how long an engine may take to say something of itself.
const patience = 20 * time.Second

// ask runs a short command in the engine's environment, and returns the last line that it
// prints.
func (e Engine) ask(ctx context.Context, command []string) (string, error) {
	if len(command) == 0 {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c := exec.CommandContext(ctx, e.find(command[0]), command[1:]...)
	c.Dir, c.WaitDelay = "/", time.Second
	c.Env = []string{"PATH=" + e.path(), "HOME=/nonexistent", "LANG=C.UTF-8"}
	for name, value := range e.Environment {
		if !strings.Contains(value, wordToken) {
			c.Env = append(c.Env, name+"="+value)
		}
	}
	out, err := c.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return lines[len(lines)-1], err
}

// Start chooses the engine for an attempt at a run.
func (s *Site) Start(ctx context.Context, w *ivoa.Workflow, session, attempt identity.UUID, cores, memory int64) (*Start, error) {
	e, err := Choose(s.Engines(ctx), w)
	if err != nil {
		return nil, err
	}
	return &Start{Engine: e, Node: s.Node, TES: s.TES, Token: s.Key.token(session, attempt), Cores: cores, Memory: memory}, nil
}
