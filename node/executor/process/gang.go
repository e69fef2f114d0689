//go:build linux

package process

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/gang"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// Where a sandbox has this program, and the description of the session's machines.
const (
	agentProgram = "/.starling/starling"
	agentSpec    = "/.starling/machines.json"
)

// Fabric says how this machine reaches those of other executors; nil if it takes no part in sessions on several.
func (b *Backend) Fabric() (*despatch.Fabric, error) {
	o := b.Options.Gang
	if len(o.Networks) == 0 {
		return nil, nil
	}
	if !b.Sandboxed() {
		return nil, errors.New("jobs on several machines need the sandbox: install bubblewrap")
	}
	address, err := hostIn(o.Networks)
	if err != nil {
		return nil, fmt.Errorf("this machine has no address in %s", strings.Join(o.Networks, ", "))
	}
	name := strings.Join(slices.Sorted(slices.Values(o.Networks)), " ")
	if o.Open {
		return &despatch.Fabric{Network: name, Address: address.String()}, nil
	}
	if err := gang.CheckPrivate(); err != nil {
		return nil, err
	}
	if err := gang.TryPrivate(b.Options.Shim); err != nil {
		b.Options.Logger.Warn("jobs on several machines aren't offered: a private network can't be made. Allow it and restart, or set executor.machines.private: false",
			"error", err, "why", forbidden(err, "/proc/sys"))
		return nil, nil
	}
	return &despatch.Fabric{Network: name + " private", Address: address.String()}, nil
}

// joinGang turns the order for a program into that for one machine of several. The program's own command is the last
// n words of the sandbox's. Unless the machines share their volumes, results travel to the first.
func (m machine) joinGang(a *work.Attempt, order *shim.Job, n int) error {
	g := a.Despatch.Gang
	self, err := os.Executable()
	switch {
	case err != nil:
		return err
	case m.sandbox == nil:
		return errors.New("jobs on several machines need the sandbox, and this machine has none")
	case g.Machines == 1:
		g = &despatch.Gang{Machines: 1, Launcher: g.Launcher, Ranks: g.Ranks, Hosts: []string{Host}, Key: gang.NewKey()}
	case g.Key.IsZero():
		return errors.New("the executor has no key for the job's other machines: it was restarted, or it doesn't use the node's https URL")
	case len(g.Hosts) != g.Machines || g.Rank >= g.Machines:
		return errors.New("the node hasn't provided the list of the job's other machines")
	}
	spec := gang.SpecOf(g, a.Despatch.Resources, executor.GraceOf(a.Despatch, m.options.Grace))
	if spec.Tmp = "/tmp"; !a.Elsewhere && g.Machines > 1 {
		spec.Results = a.ResultDirs()
	}
	file := a.Dir.Join("machines.json")
	options := []string{"--ro-bind", self, agentProgram, "--ro-bind", file, agentSpec}
	if m.options.Gang.Open {
		options = append(options, "--dev-bind-try", "/dev/infiniband", "/dev/infiniband", "--ro-bind-try", "/sys", "/sys")
	} else {
		spec.Suspendable = a.Elsewhere
		hosts := a.Dir.Join("hosts")
		if err := os.WriteFile(hosts, []byte(spec.MakePrivate()), 0o600); err != nil {
			return err
		}
		options = append(options, "--ro-bind", hosts, "/etc/hosts", "--unshare-uts", "--hostname", spec.Hosts[spec.Rank])
		options = append(options, privateInterfaces()...)
	}
	if err := errors.Join(spec.CheckPorts(), spec.Write(file)); err != nil {
		return err
	}
	at := slices.Index(order.Argv, "--bind") // after the machine's own files, and before the session's
	sandbox, command := order.Argv[:len(order.Argv)-n], order.Argv[len(order.Argv)-n:]
	// The private network takes the place of none at all.
	first := slices.DeleteFunc(slices.Clone(sandbox[:at]), func(option string) bool { return option == "--unshare-net" })
	order.Argv = slices.Concat(first, options, sandbox[at:], gang.Agent(agentProgram, agentSpec, command))
	order.Forwards, order.Shell.Env = true, append(order.Shell.Env, spec.Environment()...)
	if !m.options.Gang.Open {
		order.Argv, order.Depth = gang.Connect(self, file, order.Argv), order.Depth+1
	}
	return nil
}

// privateInterfaces returns the options that list a private network's interfaces as sysfs does. UCX, which most builds
// of MPI contain, looks for them there, and needs only the links.
func privateInterfaces() []string {
	const dir = "/sys/class/net"
	options := []string{"--tmpfs", dir}
	for _, name := range gang.Interfaces() {
		options = append(options, "--symlink", "../../devices/virtual/net/"+name, dir+"/"+name)
	}
	return append(options, "--remount-ro", dir)
}

// unfitError says that another attempt, perhaps on other machines, may do.
type unfitError struct{ error }
