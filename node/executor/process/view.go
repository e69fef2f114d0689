//go:build linux

package process

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"starling/node/data/tree"
	"starling/node/executor/shim"
	"starling/node/executor/shim/view"
	"starling/node/executor/work"
)

// canView tries whether programs without a sandbox can have a view of their own: many a
// machine forbids namespaces.
func canView(shimCommand []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	argv := view.View{Cwd: "/", Binds: []view.Bind{{From: "/", To: home}}}.Command(shimCommand, []string{"/bin/sh", "-c", ":"})
	try := exec.CommandContext(ctx, argv[0], argv[1:]...)
	try.Env = []string{"PATH=" + systemPath}
	try.SysProcAttr = shim.Namespaces(&syscall.SysProcAttr{})
	if out, err := try.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}

// viewOf lists the directories of a program, with or without a sandbox.
func viewOf(a *work.Attempt, cwd string) view.View {
	dir, mounts := a.Dir, a.Mounts
	v := view.View{Cwd: cwd, Binds: []view.Bind{{From: dir.Work(), To: home}}}
	for _, m := range mounts {
		from := filepath.Join(dir.Work(), m.Path)
		v.Binds = append(v.Binds,
			view.Bind{From: from, To: filepath.Join(home, m.Path), ReadOnly: !m.Writable},
			view.Bind{From: from, To: "/" + m.Path, ReadOnly: !m.Writable})
	}
	volume, names := a.MakeMirrors()
	for _, name := range names {
		v.Binds = append(v.Binds, view.Bind{From: filepath.Join(dir.Work(), name), To: filepath.Join("/", volume, name)})
		for _, m := range mounts {
			if tree.Within(m.Path, name) {
				v.Binds = append(v.Binds, view.Bind{From: filepath.Join(dir.Work(), m.Path), To: filepath.Join("/", volume, m.Path), ReadOnly: !m.Writable})
			}
		}
	}
	if checkpoint := a.CheckpointDir(); checkpoint != "" {
		v.Binds = append(v.Binds, view.Bind{From: checkpoint, To: work.CheckpointPath})
	}
	v.Binds = work.WithAlias(a, v.Binds, func(b *view.Bind) *string { return &b.To })
	return v
}
