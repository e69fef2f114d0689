package docker

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"io"
	"strings"

	"starling/node/executor/podagent"

	"github.com/moby/moby/client"
)

//go:embed terminate.sh
var terminateScript string

// signalledFile says that the container's processes have had SIGTERM. A second one would kill what their traps start.
const signalledFile = "signalled.json"

// terminate asks the container's processes to end. The engine signals only the first, so a shell in the container
// signals all. Where that can't be, the first gets the signal.
func (w *watch) terminate(ctx context.Context) error {
	if w.Dir.Read(signalledFile, new(bool)) == nil {
		return nil
	}
	got, err := w.engine.ContainerInspect(ctx, w.name, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	signal := cmp.Or(got.Container.Config.Labels[labelSignal], "TERM")
	hasInit := got.Container.HostConfig.Init != nil && *got.Container.HostConfig.Init || got.Container.Path == podagent.Path
	if hasInit && (strings.TrimPrefix(signal, "SIG") == "TERM" || signal == "15") {
		err = w.terminateAll(ctx)
	} else {
		err = w.kill(ctx, signal)
	}
	if err != nil {
		return err
	}
	if err := w.Dir.Write(signalledFile, true); err != nil {
		w.log.Warn("a restart would signal a container again", "container", w.name, "error", err)
	}
	return nil
}

func (w *watch) terminateAll(ctx context.Context) error {
	if err := w.kill(ctx, "STOP"); err != nil {
		return err
	}
	err := w.startTerminateScript(ctx)
	if err == nil {
		return nil
	}
	w.log.Debug("only the first process of a container gets SIGTERM", "container", w.name, "error", err)
	return errors.Join(w.kill(ctx, "TERM"), w.kill(ctx, "CONT"))
}

// startTerminateScript returns when the script has sent the signal. The script goes on by itself.
func (w *watch) startTerminateScript(ctx context.Context) error {
	made, err := w.engine.ExecCreate(ctx, w.name, client.ExecCreateOptions{
		AttachStdout: true, WorkingDir: "/",
		Cmd: []string{"/bin/sh", "-c", `eval "$` + scriptVariable + `"`},
		Env: []string{scriptVariable + "=" + terminateScript},
	})
	if err != nil {
		return err
	}
	attached, err := w.engine.ExecAttach(ctx, made.ID, client.ExecAttachOptions{})
	if err != nil {
		return err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	const header, said = 8, "signalled\n" // the engine puts a header before each piece of output
	frame := make([]byte, header+len(said))
	if _, err := io.ReadFull(attached.Reader, frame); err != nil || string(frame[header:]) != said {
		return cmp.Or(err, errors.New("the image has no /bin/sh, or the container has too many processes"))
	}
	return nil
}

// kill sends a signal to the container's first process.
func (w *watch) kill(ctx context.Context, signal string) error {
	_, err := w.engine.ContainerKill(ctx, w.name, client.ContainerKillOptions{Signal: signal})
	return err
}
