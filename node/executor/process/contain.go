//go:build linux

package process

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/data/tree"
	"starling/node/executor/container"
	"starling/node/executor/container/rootless"
	"starling/node/executor/gpu"
	"starling/node/executor/podagent"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// containCommand has a process get an image and become its container: contain DIR.
const containCommand = "contain"

// read reads an executable for another machine. The container is nil where it isn't one, or the
// machine stands for its image.
func read(value jsontext.Value, o Options) (*Executable, *rootless.Container, error) {
	var kind struct {
		Kind     string `json:"kind"`
		Location string `json:"location"`
	}
	if err := json.Unmarshal(value, &kind); err == nil && o.Containers != "" {
		switch kind.Kind {
		case ivoa.KindSingularityContainer:
			if !o.Containers.RunsSIF() {
				break
			}
			return &Executable{Kind: kind.Kind}, &rootless.Container{Runtime: o.Containers, Locations: []string{kind.Location}, Offline: o.UnshareNetwork}, nil
		case container.Kind:
			c, err := container.Parse(value)
			if err != nil {
				return nil, nil, err
			}
			return &Executable{Kind: c.Kind, Environment: c.Environment, Setting: c.Setting}, &rootless.Container{
				Runtime: o.Containers, Locations: c.Image.Locations, Digest: c.Image.Digest,
				Entrypoint: string(c.Entrypoint), Command: work.Strings(c.Command), Workdir: c.Workdir, Offline: o.UnshareNetwork,
			}, nil
		}
	}
	e, err := parse(value, o.Images)
	return e, nil, err
}

// contain runs the errand's container on this machine.
func (e *errand) contain(a *work.Attempt, o Options, d *doors) (*shim.Exit, error) {
	if err := a.CheckByName(); err != nil {
		return nil, err
	}
	c := e.Container
	for _, at := range c.Runtime.Scratch() {
		if a.InVolume(at) {
			continue
		}
		// The name is new, so no earlier step can have left a link there.
		dir, err := os.MkdirTemp(a.Dir.Tmp(), work.ScratchPrefix(at))
		if err != nil {
			return nil, err
		}
		if err := os.Chmod(dir, 0o777|os.ModeSticky); err != nil { // the image may have a user of its own
			return nil, err
		}
		c.Binds = append(c.Binds, rootless.Bind{From: dir, To: at})
	}
	for _, dir := range o.Visible {
		if _, err := os.Stat(dir); err == nil && !a.InVolume(dir) {
			c.Binds = append(c.Binds, rootless.Bind{From: dir, To: dir, ReadOnly: true})
		}
	}
	for _, m := range a.Mounts {
		from := filepath.Join(a.Dir.Work(), m.Path)
		if m.Live != nil {
			from = m.Live.Root
		}
		c.Binds = append(c.Binds, rootless.Bind{From: from, To: "/" + m.Path, ReadOnly: !m.Writable})
	}
	for _, p := range a.State.Placed {
		c.Binds = append(c.Binds, rootless.Bind{From: p.Name(), To: "/" + p.At, ReadOnly: true})
	}
	if checkpoint := a.CheckpointDir(); checkpoint != "" {
		c.Binds = append(c.Binds, rootless.Bind{From: checkpoint, To: work.CheckpointPath})
	}
	c.Binds = work.WithAlias(a, c.Binds, func(b *rootless.Bind) *string { return &b.To })
	isSharedImage := func(b rootless.Bind) bool { return b.To == ivoa.ImageDirectory && !tree.Within(b.From, a.Dir.Work()) }
	if e.Caches != nil && slices.ContainsFunc(c.Binds, isSharedImage) { // another job could replace it with a link to her home
		return nil, errors.New("an image can't be mounted from a store: upload it")
	}
	c.Environment = devices()
	for _, variable := range a.Environment("/", nil, e.Executable.Environment) {
		name, _, _ := strings.Cut(variable, "=")
		if _, own := e.Executable.Environment[name]; own || strings.HasPrefix(name, "STARLING_") {
			c.Environment = append(c.Environment, variable)
		} else {
			c.Defaults = append(c.Defaults, variable)
		}
	}
	c.MemoryGiB = a.Despatch.Resources.Memory
	if a.Despatch.Resources.GPUs > 0 { // NVIDIA's driver may be loaded only at its first use
		c.GPUs = cmp.Or(gpu.This().Maker(), gpu.NVIDIA)
	}
	if err := a.WriteHints(); err != nil {
		return nil, err
	}
	c.Binds = append(c.Binds, rootless.Bind{From: a.Dir.Hints(), To: work.HintsPath, ReadOnly: true})
	lendAgent(a, c)
	if err := c.Prepare(string(a.Dir)); err != nil {
		return nil, err
	}
	job := o.limits(a)
	var err error
	if job.Stdin, err = a.StdinFile(e.Executable.Setting); err != nil {
		return nil, err
	}
	job.Argv = append(append([]string{}, o.Shim...), containCommand, job.Dir)
	job.Env, job.Depth, job.WalltimeSeconds = os.Environ(), c.Depth(), e.Walltime
	return d.run(job, func() { c.Remove(job.Dir) })
}

// lendAgent lets this program start a container's, which gives that process ids of its own if it shares a directory.
func lendAgent(a *work.Attempt, c *rootless.Container) {
	c.Agent, _ = os.Executable() // it is checked where it is needed
	if a.Serial() == 0 || !c.Runtime.CountsPIDsAnew() {
		return
	}
	if err := podagent.CheckProgram(c.Agent); err != nil {
		a.WarnOfEqualPIDs(err)
		return
	}
	c.Serial = a.Serial()
}
