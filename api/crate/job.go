// Package crate describes how results were made, as an RO-Crate of the Process Run profile:
// https://w3id.org/ro/wfrun/process/0.5. Nodes store and exchange a [Job] for each job, and encode a [Lineage] of
// them for users. [Decode] reads back what a rerun needs.
package crate

import (
	"encoding/json/jsontext"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
)

// The name and the media type of a crate's metadata.
const (
	FileName  = "ro-crate-metadata.json"
	MediaType = "application/ld+json"
)

// Lineage is a job, which comes first, and the jobs that its results derive from.
type Lineage struct {
	Jobs []*Job `json:"jobs"`
	// Archives list the directories that were uploaded for them, by the SHA-256 of each upload.
	Archives map[string]*Archive `json:"archives,omitempty"`
	// Gaps say which jobs are missing, and why.
	Gaps []string `json:"gaps,omitempty"`
}

// Job is the provenance of one job that has ended. It has no secrets.
type Job struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
	User string `json:"user"`
	Site string `json:"site"`
	// Run is its index, if it is a run of an array.
	Run      string    `json:"run,omitempty"`
	Array    bool      `json:"array,omitzero"`
	Workflow bool      `json:"workflow,omitzero"`
	Started  time.Time `json:"started,omitzero"`
	Ended    time.Time `json:"ended"`
	// Error is empty if it has completed.
	Error    string    `json:"error,omitempty"`
	Programs []Program `json:"programs,omitempty"`
	Attempts []Attempt `json:"attempts,omitempty"`
	Inputs   []Input   `json:"inputs,omitempty"`
	Results  []File    `json:"results,omitempty"`
	// Links are those among its results, if LinksListed. Printed is the SHA-256 of its standard output.
	Links       []Member `json:"links,omitempty"`
	LinksListed bool     `json:"linksListed,omitzero"`
	Printed     string   `json:"printed,omitempty"`
	// Synced are the ids of jobs whose changes came with its uploaded directory, or lie in its mounted one.
	Synced []string `json:"synced,omitempty"`
	// Parts are the ids of its runs or steps, once Listed. An array has Completed runs at least.
	Parts     []string `json:"parts,omitempty"`
	Listed    bool     `json:"listed,omitzero"`
	Completed int      `json:"completed,omitzero"`
	// Request runs it again. It is empty for the kinds of job that a crate can't repeat.
	Request jsontext.Value `json:"request,omitzero"`
	Options submit.Options `json:"options,omitzero"`
	Gaps    []string       `json:"gaps,omitempty"`
}

// Program is a job's program, or one of a task's.
type Program struct {
	Name        string            `json:"name"`
	Command     []string          `json:"command,omitempty"`
	Environment map[string]string `json:"environment,omitempty"`
	Image       string            `json:"image,omitempty"`
	Digest      string            `json:"digest,omitempty"`
	RepoDigests []string          `json:"repoDigests,omitempty"` // all that the image has, if the site has reported them
	// Packages were installed for its requirements, each as NAME==VERSION.
	Packages []string                   `json:"packages,omitempty"`
	Origins  map[string]despatch.Origin `json:"origins,omitempty"` // of some of them
	// The parts of Image are parsed by the node, since the parser would slow the start of the client.
	Registry   string `json:"registry,omitempty"`
	Repository string `json:"repository,omitempty"`
	Tag        string `json:"tag,omitempty"`
	SIF        bool   `json:"sif,omitzero"`
}

// Attempt is one try to run a job.
type Attempt struct {
	Site    string    `json:"site"`
	Started time.Time `json:"started,omitzero"`
	Ended   time.Time `json:"ended,omitzero"`
	Outcome string    `json:"outcome"`
	KWh     float64   `json:"kWh,omitzero"` // 0: its site has no model of energy
}

// File is a result, or a file of an input.
type File struct {
	Name string `json:"name"`
	// Identifier is an input's location or its name in a catalogue, and where a result was sent.
	Identifier ivoa.Location `json:"identifier,omitzero"`
	Bytes      int64         `json:"bytes,omitzero"`
	// SHA256 was computed by the executor, and Checksums are what a catalogue or the request says.
	SHA256    string          `json:"sha256,omitempty"`
	Checksums []ivoa.Checksum `json:"checksums,omitempty"`
}

// Input is a file, a directory or a dataset. A directory's SHA256 is that of its tar archive.
type Input struct {
	File
	Directory bool `json:"directory,omitzero"`
	// Mounted says that the job had the directory itself, and could change it. Nobody has read its contents.
	Mounted bool `json:"mounted,omitzero"`
	// Listing is ivoa.Pin.Listing, and Files are those of a dataset.
	Listing string `json:"listing,omitempty"`
	Files   []File `json:"files,omitempty"`
	// Job is the job whose results it is, and Path selects some of them.
	Job  string `json:"job,omitempty"`
	Path string `json:"path,omitempty"`
	// Superseded is the attempt of that job which it has read, if the job's present results are another's.
	Superseded *Attempt `json:"superseded,omitempty"`
}

// Sources returns the ids of the jobs that a job's results directly derive from.
func (j *Job) Sources() []string {
	ids := slices.Concat(j.Parts, j.Synced)
	for _, in := range j.Inputs {
		if in.Job != "" {
			ids = append(ids, in.Job)
		}
	}
	return ids
}

// Label is how messages name a job.
func (j *Job) Label() string {
	if j.Name == "" {
		return "job " + j.ID
	}
	return "job " + j.Name
}

// AllGaps says what the lineage lacks.
func (l Lineage) AllGaps() []string {
	gaps := slices.Clone(l.Gaps)
	for _, j := range l.Jobs {
		for _, gap := range j.Gaps {
			gaps = append(gaps, j.Label()+": "+gap)
		}
	}
	return gaps
}
