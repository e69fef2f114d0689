package kubernetes

import (
	"errors"
	"os"
	"path"

	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/work"
)

// Kubernetes gives containers nothing to read, and keeps all that they print as one text. Where
// a user wants a file read, or what is printed in files of its own, a shell of the image leads
// the program's streams there.

// streamsDir is where containers then have the files that the program prints into.
const streamsDir = "/.starling"

// apart reports whether a program has a file for each of its streams.
// Those of several machines have: the failure of one pod deletes the others, with their logs.
func apart(order *batch.Job, e *container.Executable) bool {
	return e.Stdin != "" || e.Stdout != "" || e.Stderr != "" || order.Despatch.Gang != nil
}

// redirect has a shell start the program.
func redirect(c *kube.Container, e *container.Executable) error {
	program := append(c.Command, c.Args...)
	if len(program) == 0 {
		return errors.New("this site can't lead the streams of a program that only its image names: give it in the command")
	}
	stdin := e.Stdin
	if stdin == "" {
		stdin = os.DevNull
	}
	script := `from=$1; shift; exec "$@" <"$from" >>` + path.Join(streamsDir, work.StdoutFile) + ` 2>>` + path.Join(streamsDir, work.StderrFile)
	shell := append([]string{"/bin/sh", "-c", script, "sh", stdin}, program...)
	if len(c.Command) > 0 {
		c.Command, c.Args = shell[:1], shell[1:]
		return nil
	}
	c.Args = shell // the image's entrypoint starts the shell, if it has one
	return nil
}

// open makes the files of what is printed. Programs may be of another user.
func open(order *batch.Job) error {
	for _, name := range []string{work.StdoutFile, work.StderrFile} {
		file, err := os.OpenFile(order.Dir.Join(name), os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		if err := errors.Join(file.Chmod(0o666), file.Close()); err != nil {
			return err
		}
	}
	return nil
}
