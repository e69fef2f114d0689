package workflow

import (
	"cmp"
	"context"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/despatch"
)

// Sandbox runs commands as jobs run, each with some variables of its own.
type Sandbox interface {
	Environment(own map[string]string) map[string]string
	Command(ctx context.Context, argv []string, own map[string]string) *exec.Cmd
}

// probe examines an engine in the sandbox.
type probe struct {
	Engine
	sandbox Sandbox
}

// Find returns, for an executor's registration, those of the configured and the known engines that this machine has.
// It leaves out what is known of them: that must fit the driver, which is the node's.
func Find(ctx context.Context, configured []Engine, sandbox Sandbox) []despatch.Engine {
	all := Complete(configured)
	found := make([]despatch.Engine, len(all))
	var asking sync.WaitGroup
	for i, engine := range all {
		e := probe{engine, sandbox}
		if !e.installed(e.Command[0]) || !e.installed(e.versionCommand()[0]) {
			continue
		}
		own := Engine{Name: e.Name}
		if i < len(configured) {
			own = configured[i]
		}
		asking.Go(func() {
			r := despatch.Engine{Name: own.Name, Type: own.Type, Versions: own.Versions, Command: own.Command, Environment: own.Environment, Outputs: own.Outputs, Exits: own.Exits}
			if said, err := e.ask(ctx, e.needsCommand()); err == nil {
				r.Release = e.release(ctx)
			} else {
				r.Unusable = cmp.Or(said, "something that it needs isn't installed")
			}
			found[i] = r
		})
	}
	asking.Wait()
	return slices.DeleteFunc(found, func(r despatch.Engine) bool { return r.Name == "" })
}

// needsCommand fails, and may print why, unless jobs see the engine's programs and all else that it needs.
func (e Engine) needsCommand() []string {
	const script = `for program in "$1" "$2"; do
  command -v "$program" >/dev/null || { echo "jobs don't see $program: add its directory to executor.process.visible"; exit 1; }
done
shift 2
exec "$@"`
	return append([]string{"/bin/sh", "-c", script, "sh", e.Command[0], e.versionCommand()[0]}, e.Needs...)
}

// programsPython finds the Python that runs the program $1. There is none if the program is a site's wrapper.
const programsPython = `python=$(sed -n '1s/^#! *\(.*python.*\)/\1/p' "$(command -v "$1")")` + "\n"

// packageVersion prints the version of the Python package $2, to which the program $1 belongs.
const packageVersion = programsPython + `[ -n "$python" ] && exec $python -c 'import sys, importlib.metadata as m; print(m.version(sys.argv[1]))' "$2"`

// release is the engine's own version; "": it doesn't say. The known engines take seconds to say it, for which an
// executor's start would wait, so their packages are asked first.
func (e probe) release(ctx context.Context) string {
	command := e.versionCommand()
	if name := map[string]string{nameCWLTool: "cwltool", nameToil: "toil", "snakemake": "snakemake"}[command[0]]; name != "" {
		if said, err := e.ask(ctx, []string{"sh", "-c", packageVersion, "sh", command[0], name}); err == nil {
			return said
		}
	}
	said, _ := e.ask(ctx, command)
	words := strings.Fields(said)
	if len(words) == 0 {
		return ""
	}
	return words[len(words)-1]
}

func (e Engine) versionCommand() []string {
	if len(e.Version) > 0 {
		return e.Version
	}
	return []string{e.Command[0], "--version"}
}

// installed reports whether the machine has a program, even if the sandbox hides it.
func (e probe) installed(program string) bool {
	directories := []string{""}
	if !filepath.IsAbs(program) {
		directories = filepath.SplitList(e.sandbox.Environment(e.Environment)["PATH"])
	}
	return slices.ContainsFunc(directories, func(directory string) bool {
		file := filepath.Join(directory, program)
		_, err := exec.LookPath(file)
		return err == nil && filepath.IsAbs(file)
	})
}

// patience is how long an engine may take to say something of itself.
const patience = 20 * time.Second

// ask runs a short command in the engine's environment, and returns the last line that it
// prints.
func (e probe) ask(ctx context.Context, command []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	variables := maps.Clone(e.Environment)
	maps.DeleteFunc(variables, func(_, value string) bool { return strings.Contains(value, wordToken) })
	c := e.sandbox.Command(ctx, command, variables)
	c.WaitDelay = time.Second
	out, err := c.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return lines[len(lines)-1], err
}
