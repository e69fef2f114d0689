package workflow

import (
	"cmp"
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/api/despatch"
)

// Find returns, for an executor's registration, those of the configured and the known engines that this machine has.
// It leaves out what is known of them: that must fit the driver, which is the node's.
func Find(ctx context.Context, configured []Engine) []despatch.Engine {
	all := Complete(configured)
	found := make([]despatch.Engine, len(all))
	var asking sync.WaitGroup
	for i, e := range all {
		if e.find(e.Command[0]) == "" || e.find(e.versionCommand()[0]) == "" {
			continue
		}
		own := Engine{Name: e.Name}
		if i < len(configured) {
			own = configured[i]
		}
		asking.Go(func() {
			r := despatch.Engine{Name: own.Name, Type: own.Type, Versions: own.Versions, Command: own.Command, Environment: own.Environment, Outputs: own.Outputs, Exits: own.Exits}
			if said, err := e.ask(ctx, e.Needs); err == nil {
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

// packageVersion prints the version of the Python package $2, to which the program $1 belongs.
const packageVersion = `python=$(sed -n '1s/^#! *\(.*python.*\)/\1/p' "$(command -v "$1")")
[ -n "$python" ] && exec $python -c 'import sys, importlib.metadata as m; print(m.version(sys.argv[1]))' "$2"`

// release is the engine's own version; "": it doesn't say. The known engines take seconds to say it, for which an
// executor's start would wait, so their packages are asked first.
func (e Engine) release(ctx context.Context) string {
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
