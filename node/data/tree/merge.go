package tree

import (
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Merge combines the changes of several jobs to one directory. A change applies to the version that its job began
// with, as a patch does, so nobody needs to know which job followed which.
type Merge struct {
	// MayReplace, if not nil, decides in the place of Entry.Was whether a change applies to what the directory has.
	MayReplace func(here, change Entry) bool
	// DeleteNothing moves a plan's deletions to Update.Kept. A file and a directory then can't take each other's place.
	DeleteNothing bool
	// UsersOwn says that the directory can't be made again. A link that may not replace a file is then a conflict.
	UsersOwn bool

	jobs    []string
	paths   map[string]*history
	writers map[string]bool
	leftOut map[string]omission
}

// reasonLeftOut marks a line of a list that is no change: its job began without the earlier changes of that path.
// Earlier releases read it as the deletion of nothing. It is followed by the round and the checksum, as in left-out-1-4711.
const reasonLeftOut = "left-out-"

// omission says that joins have left a path out.
type omission struct {
	// round counts the joins that did so one after the other. Joins side by side, such as an array's runs, share a round.
	round int
	job   string // the latest of them
	sum   string // of the changes that it left out
}

// LeaveOut forgets the changes at and below some paths. It returns the lines with which the list of the job that
// starts like this must begin, so that later merges forget them too.
func (m *Merge) LeaveOut(paths []string) (lines []Entry) {
	isTop := map[string]bool{}
	for _, top := range paths {
		isTop[top] = true
	}
	for _, name := range slices.SortedFunc(maps.Keys(m.paths), Compare) {
		for above := name; above != ""; above, _ = Split(above) {
			if isTop[above] {
				reason := fmt.Sprintf("%s%d-%d", reasonLeftOut, m.leftOut[name].round+1, m.paths[name].sum)
				lines = append(lines, Entry{Path: name, Kind: Omitted, Reason: reason})
				m.AddEntry("", lines[len(lines)-1])
				break
			}
		}
	}
	return lines
}

// forget applies such a line. It keeps what a join of the same round has written since, or a step after a join of the same jobs.
func (m *Merge) forget(name string, o omission) {
	known := m.leftOut[name]
	if h := m.paths[name]; h != nil && (o.round > known.round || !h.joined && (h.rival != "" || o.sum != known.sum)) {
		delete(m.paths, name)
	}
	o.round = max(o.round, known.round)
	m.leftOut[name] = o
}

// history is what has happened to one path.
type history struct {
	versions []string // from the original on
	last     Entry
	source   string // the job that has last among its results
	author   string // the job that made that version
	rival    string // a job that made another; "": none
	from     string // the path among the results of source, if that is another
	repeated bool   // two jobs have made the same change
	joined   bool   // a job that left the path out has written it
	sum      uint32 // of the checksums of all versions that were written
}

// Add reads a job's list of changes, after those of its predecessors. A job counts once.
func (m *Merge) Add(job string, list io.Reader) error {
	if slices.Contains(m.jobs, job) {
		return nil
	}
	m.jobs = append(m.jobs, job)
	for e, err := range ReadChanges(list) {
		if err != nil {
			return fmt.Errorf("the changes of %s: %w", job, err)
		}
		if m.AddEntry(job, e); len(m.paths) > 2*MaxEntries { // all may have been renamed
			return fmt.Errorf("the jobs have changed more than %d paths", 2*MaxEntries)
		}
	}
	return nil
}

// AddEntry adds one change.
func (m *Merge) AddEntry(job string, e Entry) {
	if Within(e.Path, StagingDir) {
		return
	}
	if m.paths == nil {
		m.paths, m.writers, m.leftOut = map[string]*history{}, map[string]bool{}, map[string]omission{}
	}
	if rest, is := strings.CutPrefix(e.Reason, reasonLeftOut); is {
		number, sum, _ := strings.Cut(rest, "-")
		round, _ := strconv.Atoi(number)
		m.forget(e.Path, omission{max(round, 1), job, sum})
		return
	}
	if m.paths[e.Path] == nil {
		m.paths[e.Path] = new(history)
	}
	h, version := m.paths[e.Path], e.Version()
	if len(h.versions) < 2 { // so far it has at most got another time or mode
		h.versions = []string{e.Was}
	}
	if version != e.Was {
		m.writers[job], h.joined = true, h.joined || m.leftOut[e.Path].job == job
		h.sum += crc32.ChecksumIEEE([]byte(version))
	}
	switch current := h.versions[len(h.versions)-1]; {
	case version == current:
		h.last, h.source, h.from, h.repeated = e, job, "", h.repeated || version != e.Was
	case version == e.Was:
	case e.Was == current || disposable(e.Path):
		h.advance(job, e)
	case h.hasStep(e.Was, version):
		h.repeated = true
	case isLog(e) && isLog(h.last) && h.from == "":
		m.keepBoth(h, job, e)
	case h.rival == "":
		h.rival = job
	}
}

// HasChanges reports whether a job has changed more than times and modes.
func (m *Merge) HasChanges(job string) bool { return m.writers[job] }

func (h *history) advance(job string, e Entry) {
	h.versions, h.last, h.source, h.author, h.from = append(h.versions, e.Version()), e, job, job, ""
}

func isLog(e Entry) bool { return e.Kind == File && IsChecksum(e.SHA256) && path.Ext(e.Path) == ".log" }

// keepBoth gives one of two versions of a log a name of its own. Between runs of an array the checksum decides which,
// since executors and clients list those in different orders.
func (m *Merge) keepBoth(h *history, job string, e Entry) {
	aside, source := e, job
	if e.Was != h.last.Was || e.SHA256 > h.last.SHA256 {
		aside, source = h.last, h.source
		h.advance(job, e)
	}
	aside.Path = strings.TrimSuffix(e.Path, "log") + aside.SHA256[:12] + ".log"
	if m.paths[aside.Path] == nil {
		m.paths[aside.Path] = &history{versions: []string{"", aside.SHA256}, last: aside, source: source, author: source, from: e.Path}
	}
}

// Warnings say where the result differs from that of the same jobs on a shared disk.
func (m *Merge) Warnings() (warnings []string) {
	var repeated, logs []string
	for name, h := range m.paths {
		if h.from != "" {
			logs = append(logs, name)
		} else if h.repeated && h.last.Size > 0 && !disposable(name) {
			repeated = append(repeated, name)
		}
	}
	if len(repeated) > 0 {
		warnings = append(warnings, "several jobs or runs made the same change to "+Some(repeated)+", which counts once: they don't see each other's changes")
	}
	if len(logs) > 0 {
		warnings = append(warnings, "several jobs or runs wrote one log, whose versions are kept side by side: see also "+Some(logs))
	}
	if leftOut := slices.DeleteFunc(slices.Collect(maps.Keys(m.leftOut)), func(name string) bool { return m.paths[name] != nil }); len(leftOut) > 0 {
		warnings = append(warnings, "changes to "+Some(leftOut)+" conflict, and are left out of the directory: each job's results have its version")
	}
	return warnings
}

// Written returns the files and links that the jobs have made or changed, each with the version that it first had.
func (m *Merge) Written() map[string]string {
	written := map[string]string{}
	for name, h := range m.paths {
		if h.author != "" && !disposable(name) && (h.last.Kind == File || h.last.Kind == Link) {
			written[name] = h.versions[0]
		}
	}
	return written
}

// maxNamed is how many paths a message names.
const maxNamed = 3

// Some names the first of some paths, and counts the others.
func Some(paths []string) string {
	named := Printable(strings.Join(slices.SortedFunc(slices.Values(paths), Compare)[:min(len(paths), maxNamed)], ", "))
	if len(paths) > maxNamed {
		return fmt.Sprintf("%s and %d more", named, len(paths)-maxNamed)
	}
	return named
}

// knows reports whether a version is the original or one of the jobs'. Where a file and a directory take each other's
// place, an interrupted update leaves neither.
func (h *history) knows(version string) bool {
	isDirectory := func(v string) bool { return v == Entry{Kind: Directory}.Version() }
	return slices.Contains(h.versions, version) || version == "" && len(h.versions) > 1 && slices.ContainsFunc(h.versions, isDirectory)
}

func (h *history) hasStep(from, to string) bool {
	for i, version := range h.versions[1:] {
		if h.versions[i] == from && version == to {
			return true
		}
	}
	return false
}

// disposable reports whether any version of a file will do. Python and CASA write these in every job.
func disposable(name string) bool { return path.Ext(name) == ".pyc" || path.Ext(name) == ".last" }
