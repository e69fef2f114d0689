package request

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/when"
)

// notebook opens Jupyter, and in it the notebook that is named: a URL, or a file here.
func (b *builder) notebook(w Wish, named ivoa.Component, env map[string]string) {
	if w.Site != nil && len(w.Data) > 0 { // the link would stay in the directory
		env, _ = environment(append([]string{"NOTEBOOK_INPUT_LINK=no"}, w.Env...))
	}
	n := &ivoa.JupyterNotebook{Component: withKind(named, ivoa.KindJupyterNotebook), Environment: env}
	b.request.Executable = n
	if w.Image != "" {
		n.Image = imageOf(w.Image)
	}
	if w.Idle == "never" {
		n.Idle = ivoa.FormatDuration(0)
	} else if w.Idle != "" {
		d, err := when.Duration(w.Idle)
		b.wrong("--idle", err)
		n.Idle = ivoa.FormatDuration(d)
	}
	switch {
	case len(w.Command) > 1:
		b.wrong("--notebook", errors.New("only one notebook can be opened; use --workdir . to send the whole directory"))
	case len(w.Command) == 1 && strings.Contains(w.Command[0], "://"):
		n.Location = w.Command[0]
	case len(w.Command) == 1:
		at, err := inWorkdir(w, w.Command[0])
		b.wrong("--notebook", err)
		n.Location = (&url.URL{Scheme: "file", Path: path.Join(Workdir, at)}).String()
	}
}

// inWorkdir is where a file is found that is sent, in the directory where the program starts.
func inWorkdir(w Wish, file string) (string, error) {
	if w.Site != nil {
		return notebookAtSite(w, file)
	}
	info, err := os.Stat(file)
	if err != nil {
		return "", fmt.Errorf("there is no notebook %s here", file)
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a notebook; --workdir %s sends a directory", file, file)
	}
	top := w.Workdir
	if top == "" {
		top = "."
	}
	var absolute [2]string
	for i, name := range []string{top, file} {
		if absolute[i], err = filepath.Abs(name); err != nil {
			return "", err
		}
	}
	at, err := filepath.Rel(absolute[0], absolute[1])
	if err != nil || !filepath.IsLocal(at) {
		return "", fmt.Errorf("%s is outside %s, so it isn't sent; name the directory that holds it with --workdir", file, absolute[0])
	}
	return filepath.ToSlash(at), nil
}

// toSend are the files here that go along with what is to be run.
func (b *builder) toSend(w Wish) []string {
	if !w.Notebook {
		return b.named(w)
	}
	if len(w.Command) != 1 || strings.Contains(w.Command[0], "://") || b.err != nil {
		return nil
	}
	at, err := inWorkdir(w, w.Command[0])
	if err != nil {
		return nil // it has been said
	}
	return []string{at}
}
