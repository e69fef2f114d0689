package workflow

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"starling/api/cwl"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// Source is a workflow as its user names it: by a file or a URL, with a file of parameters, if
// it has any.
type Source struct {
	File, Parameters string
	// Language is that of the file; "": its name tells.
	Language string
	// Workdir is a directory that is sent whole; "": none.
	Workdir string
	// Earlier is the run that is resumed; nil: none. Without a File, it is repeated as it was.
	Earlier *Earlier
	// Send sends what is here to the node, and returns its location.
	Send func(context.Context, []upload.Parcel) (locations []ivoa.Location, err error)
	// Warn is told what is left out of a directory, or ignored.
	Warn func(string)
}

// Read makes an executable of a workflow. What it and its parameters name here is sent along.
func (s Source) Read(ctx context.Context) (*ivoa.Workflow, error) {
	if s.File == "" {
		return s.again(ctx)
	}
	w := &ivoa.Workflow{Type: cmp.Or(s.Language, Language(s.File)), URL: ivoa.ParseLocation(s.File)}
	w.Kind = ivoa.KindWorkflow
	w.NeedMeta().Name = filepath.Base(s.File)
	cwd, err := filepath.Abs(".")
	if err != nil {
		return nil, err
	}
	sent, file, workdir := files{}, locateTyped(s.File, cwd), cwd
	found, local := newFinder(sent), file != ""
	if s.Workdir != "" {
		if workdir, err = sent.addWorkdir(s.Workdir); err != nil {
			return nil, err
		}
	}
	if local {
		if err := found.workflow(file, w.Type, workdir); err != nil {
			return nil, err
		}
	}
	var values *parameters
	if s.Parameters != "" {
		if values, err = found.parameters(locateTyped(s.Parameters, cwd), w.Type, workdir); err != nil {
			return nil, err
		}
	}
	if err := found.addSecondaries(); err != nil {
		return nil, err
	}
	if err := s.inspect(w, found, file, values); err != nil {
		return nil, err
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
		w.URL = w.URL.Rewrite(func(string) string { return below(file) + ivoa.SplitURL(s.File).Fragment })
	}
	if values != nil {
		if w.ParametersText, w.Parameters, err = values.relocate(below); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Parameters, err)
		}
	}
	return w, s.send(ctx, w, sent, below)
}

// locateTyped is locate for a name on the command line, where ".." means the real parent of a linked directory.
func locateTyped(name, cwd string) string {
	plain, _, _ := strings.Cut(name, "#")
	if path, err := upload.Absolute(plain); err == nil && !filepath.IsAbs(plain) && path != filepath.Join(cwd, plain) {
		return path
	}
	return locate(name, cwd)
}

// inspect notes what a CWL workflow needs, and checks its parameters before anything is uploaded.
func (s Source) inspect(w *ivoa.Workflow, found *finder, file string, p *parameters) error {
	if w.Type != CWL {
		return nil
	}
	ignored, err := cwl.Inspect(w, cwl.Part{Value: found.documents[file], File: file}, cmp.Or(p, &parameters{}).values, found.load)
	if len(ignored) > 0 {
		s.Warn(fmt.Sprintf("%s: ignoring parameters that are not inputs of the workflow: %s", s.Parameters, strings.Join(ignored, ", ")))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", cmp.Or(s.Parameters, "without --params"), err)
	}
	return nil
}

// send attaches files to a workflow, under the names that they have in the run.
func (s Source) send(ctx context.Context, w *ivoa.Workflow, sent files, name func(path string) string) error {
	places := map[string]string{}
	for path := range sent {
		places[name(path)] = path
	}
	if s.Earlier != nil {
		if err := s.Earlier.addSteps(w.Type, places); err != nil {
			return err
		}
		w.Engine = s.Earlier.Workflow.Engine
	}
	if s.Workdir != "" || s.Earlier != nil || places["."] != "" || hasLargeParameters(w) || sent.needsBundle() {
		return s.bundle(ctx, w, places)
	}
	var parcels []upload.Parcel
	var names []string
	for _, path := range sent.sorted() {
		parcel, called, err := s.parcelOf(path, name(path), sent[path])
		if err != nil {
			return err
		}
		parcels, names = append(parcels, parcel), append(names, called)
	}
	locations, err := s.Send(ctx, parcels)
	for i, location := range locations {
		w.Attachments = append(w.Attachments, ivoa.Attachment{Name: names[i], Location: location})
	}
	return err
}

// addWorkdir adds a whole directory, and returns its absolute path.
func (f files) addWorkdir(dir string) (string, error) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return "", fmt.Errorf("--workdir: %s is no directory", dir)
	}
	dir, err := upload.Absolute(dir)
	f[dir] = wholeDirectory
	return dir, err
}

// parcelOf returns the upload of a file or a whole directory, and the name of its attachment.
func (s Source) parcelOf(path, name string, size int64) (upload.Parcel, string, error) {
	parcel := upload.File(path, filepath.Base(path), size)
	if size != wholeDirectory {
		return parcel, name, nil
	}
	dir, err := upload.Directory(path)
	if err != nil {
		return parcel, "", err
	}
	for _, what := range dir.LeftOut {
		s.Warn("not sent: " + what)
	}
	return dir.Archive(parcel.Name+"/", path), name + "/", nil
}

// workflow adds the file of a workflow, with what it names.
func (r *finder) workflow(file, language, workdir string) error {
	switch language {
	case CWL:
		return r.document(file, nil)
	case SMK:
		return r.snakefile(file, workdir)
	}
	_, err := r.add(file)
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
			return "", fmt.Errorf("%s is outside the current directory, where Starling looks for the workflow's files; change to a directory that contains them all", path)
		}
	}
	return workdir, nil
}
