package ivoa

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// LocalFilesDir has the uploaded files of a job that works in a directory at a site. It is read-only.
const LocalFilesDir = "/starling-local/files/"

// LocalFiles are the uploads in LocalFilesDir that a program's command names. It is ours.
type LocalFiles struct {
	// Site is the job's path of the directory at the site that stands for the user's current directory.
	Site string `json:"site,omitempty"`
	// Names are relative paths, as the user typed them. If Site has one when the job starts, the command gets
	// that name back.
	Names []string `json:"names,omitempty" xml:"names>name"`
	// Scripts are the other uploads, which the command gets in any case.
	Scripts []string `json:"scripts,omitempty" xml:"scripts>name"`
}

// LocalPath is the job's path of the upload with a name.
func LocalPath(name string) string { return path.Join(LocalFilesDir, name) }

// Restore returns a command that has some of the names again, instead of the paths of their uploads.
func (l *LocalFiles) Restore(command, names []string) []string {
	var pairs [][2]string
	for _, name := range names {
		pairs = append(pairs, [2]string{LocalPath(name), name})
	}
	for _, name := range slices.Concat(l.Names, l.Scripts) {
		pairs = append(pairs, [2]string{LocalPath(name), LocalPath(name)})
	}
	// The longest path comes first, so that fit is not found in fit.py.
	slices.SortStableFunc(pairs, func(a, b [2]string) int { return cmp.Compare(len(b[0]), len(a[0])) })
	var oldAndNew []string
	for _, pair := range pairs {
		oldAndNew = append(oldAndNew, pair[:]...)
	}
	replacer, restored := strings.NewReplacer(oldAndNew...), make([]string, len(command))
	for i, word := range command {
		restored[i] = replacer.Replace(word)
	}
	return restored
}
