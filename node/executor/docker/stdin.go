package docker

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/moby/moby/client"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor"
	"starling/node/executor/container"
	"starling/node/executor/work"
)

// fedFile is there once the engine has all that the program is to read.
const fedFile = "fed.json"

// settle makes ready what the program finds when it starts.
func (j *job) settle(e *container.Executable) (err error) {
	if j.stdin, err = j.StdinFile(e.Setting); err != nil {
		return err
	}
	if j.InVolume(e.Workdir) {
		_, err = j.Workdir(e.Setting)
	}
	return err
}

// feed gives the container its standard input. What the program doesn't want to
// read, and what the engine has lost, is no failure: the program's end tells.
func (w *watch) feed(ctx context.Context) {
	if w.stdin == "" {
		return
	}
	for ; ctx.Err() == nil; backoff.Sleep(ctx, engineAway) {
		way, err := w.engine.ContainerAttach(ctx, w.name, client.ContainerAttachOptions{Stream: true, Stdin: true})
		if conflict(err) || notFound(err) { // it has ended
			return
		}
		if err != nil {
			continue
		}
		defer way.Close()
		defer context.AfterFunc(ctx, way.Close)()
		if err := w.pass(way.Conn); err != nil && ctx.Err() == nil {
			w.log.Debug("a program didn't read all of its standard input", "error", err)
		}
		return
	}
}

func (w *watch) pass(to io.Writer) error {
	file, err := os.Open(w.stdin)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.Copy(to, file); err != nil {
		return err
	}
	if half, ok := to.(client.CloseWriter); ok {
		if err := half.CloseWrite(); err != nil {
			return err
		}
	}
	return w.Dir.Write(fedFile, true)
}

// starved is the failure of a program that has read a part of its standard input only,
// since the executor was restarted meanwhile; nil where it had all, or none to read.
func (j *job) starved(e *container.Executable) *despatch.Completion {
	var fed bool
	if e.Stdin == "" || j.Dir.Read(fedFile, &fed) == nil {
		return nil
	}
	return work.Failure(executor.CodeLost, true, errors.New("the executor was restarted while the program read its standard input"))
}
