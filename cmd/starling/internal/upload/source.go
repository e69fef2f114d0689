package upload

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/atomicfile"
)

// Source says where on this machine some uploads came from, so that `starling rerun` can upload what has been
// mended since. It is kept here and not with the job: a node must not choose which local files are read.
type Source struct {
	Name  string `json:"name"` // as Parcel has them
	Label string `json:"label"`
	// One of File, Dir and Files is set, with absolute paths. Files are by their paths in the archive.
	File  string            `json:"file,omitempty"`
	Dir   string            `json:"dir,omitempty"`
	Files map[string]string `json:"files,omitempty"`
	// Project says that Dir was read by that function.
	Project bool `json:"project,omitempty"`
	// Marked are scripts that were sent without their byte order mark.
	Marked []string `json:"marked,omitempty"`
	// Omitted are the parts of Dir that were not sent, since the jobs before have deleted them.
	Omitted []Leftover `json:"omitted,omitempty"`
	// Script is the path of the job's script, and Directives a hash of the options that it had when it was submitted.
	Script     string `json:"script,omitempty"`
	Directives string `json:"directives,omitempty"`
	// Interpreter is likewise a hash of its #! line.
	Interpreter string `json:"interpreter,omitempty"`
	// Run is the index of the run that alone reads it; nil: all do.
	Run       *int            `json:"run,omitempty"`
	Locations []ivoa.Location `json:"locations"`
}

// Absolute is filepath.Abs, but follows links before a "..", as the system does when it opens the path.
func Absolute(path string) (string, error) {
	last := strings.LastIndex("/"+path+"/", "/../")
	if _, err := os.Lstat(path); err != nil || last < 0 {
		return filepath.Abs(path)
	}
	parent, rest := path[:last+len("..")], path[last+len(".."):]
	if !filepath.IsAbs(parent) {
		here, err := os.Getwd()
		if err != nil {
			return "", err
		}
		parent = here + "/" + parent // Join would remove the ".."
	}
	parent, err := filepath.EvalSymlinks(parent)
	return filepath.Join(parent, rest), err
}

func absolute(path string) string {
	if whole, err := Absolute(path); err == nil {
		return whole
	}
	return path
}

// source describes the tree.
func (t *Tree) source(name, label string) *Source {
	s := &Source{Name: name, Label: label, Dir: t.Dir, Project: t.isProject, Omitted: t.omitted}
	if t.Dir == "" {
		s.Files = map[string]string{}
		for path, file := range t.sources {
			s.Files[path] = absolute(file)
		}
	}
	for path := range t.skipped {
		if file, elsewhere := t.sources[path]; elsewhere {
			s.Marked = append(s.Marked, absolute(file))
		} else {
			s.Marked = append(s.Marked, filepath.Join(t.Dir, path))
		}
	}
	return s
}

// Parcels reads the source as it is now.
func (s *Source) Parcels() ([]Parcel, error) {
	if s.File != "" {
		info, err := os.Stat(s.File)
		if err != nil {
			return nil, err
		}
		p := File(s.File, s.Name, info.Size())
		p.Label = s.Label
		return []Parcel{p}, nil
	}
	t, err := s.tree()
	if err != nil {
		return nil, err
	}
	t.Omit(s.Omitted)
	s.Omitted = t.omitted
	for _, file := range s.Marked {
		if startsWithMark(file) {
			t.Skip(file, int64(len(byteOrderMark)))
		}
	}
	return t.Parcels(s.Name, s.Label), nil
}

func (s *Source) tree() (*Tree, error) {
	if s.Dir != "" {
		return scanDirectory(s.Dir, s.Project)
	}
	return Renamed(s.Files)
}

const byteOrderMark = "\ufeff"

func startsWithMark(name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	start := make([]byte, len(byteOrderMark))
	_, err = io.ReadFull(file, start)
	return err == nil && string(start) == byteOrderMark
}

// Sources keeps the sources of jobs in a directory: a file for each job, in a directory for each day.
type Sources struct{ Dir string }

// keptDays is how long they are kept: longer than sites keep results.
const keptDays = 60

func (l Sources) fileOf(job identity.UUID) string {
	return filepath.Join(l.Dir, time.UnixMilli(job.Milliseconds()).UTC().Format(time.DateOnly), job.String()+".json")
}

// Save keeps the sources of a job, and forgets those of old ones.
func (l Sources) Save(job identity.UUID, sources []*Source, now time.Time) error {
	days, _ := os.ReadDir(l.Dir) // there may be none yet
	for _, day := range days {
		if at, err := time.Parse(time.DateOnly, day.Name()); err == nil && at.Before(now.AddDate(0, 0, -keptDays)) {
			_ = os.RemoveAll(filepath.Join(l.Dir, day.Name())) // the next job tries again
		}
	}
	content, err := json.Marshal(sources)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(l.fileOf(job)), 0o700)
	}
	if err != nil {
		return err
	}
	return atomicfile.WriteUnsynced(l.fileOf(job), content, 0o600)
}

// Load returns the sources of a job; none if it uploaded nothing from this machine.
func (l Sources) Load(job identity.UUID) (sources []*Source, err error) {
	content, err := os.ReadFile(l.fileOf(job))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(content, &sources)
	return sources, err
}

// Workdir returns the directory that a job has uploaded as --workdir from this machine, or "".
func (l Sources) Workdir(job identity.UUID) (string, error) {
	sources, err := l.Load(job)
	return WorkdirOf(sources), err
}

// WorkdirOf returns the directory of --workdir among a job's sources, or "".
func WorkdirOf(sources []*Source) string { return WorkdirSource(sources).Dir }

// WorkdirSource returns the source of --workdir among a job's, or an empty one.
func WorkdirSource(sources []*Source) *Source {
	for _, s := range sources {
		if s.Name == "" && s.Dir != "" {
			return s
		}
	}
	return new(Source)
}

func (l Sources) markOf(job identity.JobID) string {
	return filepath.Join(filepath.Dir(l.fileOf(job.Session)), job.String()+".synced")
}

// MarkSynced notes that a job's changes have been written into its directory here, except for some deletions.
func (l Sources) MarkSynced(job identity.JobID, kept []Leftover) error {
	content, err := json.Marshal(kept)
	return errors.Join(err, os.MkdirAll(filepath.Dir(l.markOf(job)), 0o700), atomicfile.WriteUnsynced(l.markOf(job), content, 0o600))
}

// Kept returns the leftovers of a job's mark, or of its array's.
func (l Sources) Kept(job identity.JobID) (kept []Leftover) {
	content, err := os.ReadFile(l.markOf(job))
	if err != nil && job.Run != "" {
		return l.Kept(identity.JobID{Session: job.Session})
	}
	_ = json.Unmarshal(content, &kept) // the marks of earlier releases are empty
	return kept
}

// Synced reports whether a job has that mark, or its array.
func (l Sources) Synced(job identity.JobID) bool {
	_, err := os.Stat(l.markOf(job))
	return err == nil || job.Run != "" && l.Synced(identity.JobID{Session: job.Session})
}
