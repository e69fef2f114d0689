package workflow

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/sending"
)

// Source is a workflow as its user names it: by a file or a URL, with a file of parameters, if
// it has any.
type Source struct {
	File, Parameters string
	// Send sends what is here to the node, and returns its location.
	Send func(context.Context, sending.Parcel) (location string, err error)
	// Warn is told what is left out of a directory.
	Warn func(string)
}

// Read makes an executable of a workflow. What it and its parameters name here is sent along.
func (s Source) Read(ctx context.Context) (*ivoa.Workflow, error) {
	w := &ivoa.Workflow{Type: Language(s.File), URL: s.File}
	w.Kind = ivoa.KindWorkflow
	w.NeedMeta().Name = filepath.Base(s.File)
	workdir, err := filepath.Abs(".")
	if err != nil {
		return nil, err
	}
	sent, patterns, file, local := files{}, map[string]bool{}, "", !strings.Contains(s.File, "://")
	if local {
		file = here(s.File, workdir)
		if err := sent.workflow(file, w.Type, workdir, patterns); err != nil {
			return nil, err
		}
	}
	var values *parameters
	if s.Parameters != "" {
		if values, err = sent.parameters(here(s.Parameters, workdir), w.Type, workdir, patterns); err != nil {
			return nil, err
		}
	}
	top, err := sent.root(w.Type, workdir, file)
	if err != nil {
		return nil, err
	}
	below := func(path string) string {
		relative, _ := filepath.Rel(top, path) // both are absolute
		return filepath.ToSlash(relative)
	}
	if local {
		_, part, found := strings.Cut(s.File, "#")
		if w.URL = below(file); found {
			w.URL += "#" + part
		}
	}
	if values != nil {
		if w.ParametersText, w.Parameters, err = values.relocate(below); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Parameters, err)
		}
	}
	for _, path := range sent.sorted() {
		attachment, err := s.attach(ctx, path, below(path), sent[path])
		if err != nil {
			return nil, err
		}
		w.Attachments = append(w.Attachments, attachment)
	}
	return w, nil
}

// attach sends a file or a whole directory.
func (s Source) attach(ctx context.Context, path, name string, size int64) (a ivoa.Attachment, err error) {
	parcel := sending.File(path, filepath.Base(path), size)
	if size == wholeDirectory {
		dir, err := sending.Directory(path)
		if err != nil {
			return a, err
		}
		for _, what := range dir.LeftOut {
			s.Warn("not sent: " + what)
		}
		parcel, name = dir.Archive(parcel.Name+"/", path), name+"/"
	}
	a.Name = name
	a.Location, err = s.Send(ctx, parcel)
	return a, err
}

// workflow adds the file of a workflow, with what it names.
func (f files) workflow(file, language, workdir string, patterns map[string]bool) error {
	switch language {
	case CWL:
		return f.cwl(file, patterns)
	case SMK:
		return f.snakefile(file, workdir)
	}
	_, err := f.add(file)
	return err
}

// root is the directory that the run's own stands for. Snakemake looks for files from where it
// is started; in CWL they lead from one document to another.
func (f files) root(language, workdir, file string) (string, error) {
	if language != SMK {
		if file == "" {
			file = filepath.Join(workdir, "remote")
		}
		return f.top(filepath.Dir(file)), nil
	}
	for path := range f {
		if !within(path, workdir) {
			return "", fmt.Errorf("%s lies outside of this directory, from where the workflow's files are looked for; change to a directory above it", path)
		}
	}
	return workdir, nil
}
