//go:build linux

package asuser

import (
	"encoding/binary"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"regexp"
)

// A Verb is what a request asks for.
type Verb string

// The verbs.
const (
	// Put sends an archive of Request.Bytes. With Request.Control, these are files for the shim, which replace earlier ones.
	// Otherwise they are the job's own files, which are put once, and whose changes Get finds.
	Put Verb = "put"
	// Get returns Request.File from Request.Offset on. Without a file, it returns a list of Reply.ListBytes with what is
	// gone, and an archive of what has changed.
	Get Verb = "get"
	// Measure returns in Reply.Bytes how much storage the copy takes, at least.
	Measure Verb = "measure"
	// Estimate and Submit run sbatch.
	Estimate Verb = "estimate"
	Submit   Verb = "submit"
	// Signal has a job's shim read its request, or with Request.Cancel has Slurm end the job of that number, or else name.
	Signal Verb = "signal"
	// Attach connects to the shim of a running job.
	Attach Verb = "attach"
	// Remove deletes the copy.
	Remove Verb = "remove"
	// Use renews the Python environment that Request.File names, so that it is kept. It fails if that is gone.
	Use Verb = "use"
)

// Request has a verb, and the values that it takes.
type Request struct {
	Verb Verb `json:"verb"`
	// Name is that of the job in Slurm, and of its copy.
	Name    string `json:"name,omitzero"`
	Control bool   `json:"control,omitzero"`
	// Bytes is how many Put sends, or how many of a file Get returns at most.
	Bytes int64 `json:"bytes,omitzero"`
	// File lies in the directory of the machine with a Rank.
	File   string `json:"file,omitzero"`
	Rank   int    `json:"rank,omitzero"`
	Offset int64  `json:"offset,omitzero"`
	// Options say what a job needs, and where it is queued.
	Options  []string `json:"options,omitzero"`
	Comment  string   `json:"comment,omitzero"`
	Machines int      `json:"machines,omitzero"`
	// ID is the job's number.
	ID     string `json:"id,omitzero"`
	Cancel bool   `json:"cancel,omitzero"`
}

// maxRequest bounds a request, in bytes.
const maxRequest = 32 << 10

var (
	jobName  = regexp.MustCompile(`^[0-9a-z][0-9a-z-]{0,62}$`)
	fileName = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z._%-]{0,254}$`)
	comment  = regexp.MustCompile(`^[^\x00-\x1f]*$`)
	// JobID matches the number of a job.
	JobID = regexp.MustCompile(`^[1-9][0-9]{0,9}$`)
	// option matches the options of sbatch that name no file, command or user.
	option = regexp.MustCompile(`^--(nodes|ntasks|cpus-per-task|mem|time|threads-per-core|gres|gpus|gpus-per-node|gpus-per-task|` +
		`partition|account|qos|reservation|constraint|begin)=[\w.,:+&|*@()\[\]-]{1,512}$`)
)

// maxMachines is the most that Slurm has.
const maxMachines = 1 << 16

// parseRequest refuses any value that isn't of its type. Options may also be the site's own.
func parseRequest(text []byte, site Settings) (r Request, err error) {
	if err := json.Unmarshal(text, &r, json.RejectUnknownMembers(true)); err != nil {
		return r, err
	}
	needsID := r.Verb == Attach || r.Verb == Signal && (!r.Cancel || r.Name == "")
	switch {
	case !jobName.MatchString(r.Name) && (r.Name != "" || r.Verb != Estimate && r.Verb != Use && !(r.Verb == Signal && r.Cancel)):
		return r, fmt.Errorf("%.80q is not the name of a job", r.Name)
	case (r.File != "" || r.Verb == Use) && !fileName.MatchString(r.File):
		return r, fmt.Errorf("%.80q is not the name of a file", r.File)
	case (needsID || r.ID != "") && !JobID.MatchString(r.ID):
		return r, fmt.Errorf("%.80q is not the number of a job", r.ID)
	case !comment.MatchString(r.Comment):
		return r, errors.New("the comment has a control character")
	case min(r.Bytes, r.Offset) < 0, min(r.Rank, r.Machines) < 0, max(r.Rank, r.Machines) > maxMachines:
		return r, errors.New("a number is out of range")
	}
	for _, o := range r.Options {
		if !site.Allows(o) {
			return r, fmt.Errorf("sbatch may not be given %.80q", o)
		}
	}
	return r, nil
}

// Reply is the answer to a request.
type Reply struct {
	// Error says why it has failed. It may pass, unless IsFinal.
	Error   string `json:"error,omitzero"`
	IsFinal bool   `json:"isFinal,omitzero"`
	// IsMissing says that there is no such file or copy, in a directory that is there.
	IsMissing bool `json:"isMissing,omitzero"`
	// HasRun says that a command of Slurm was run. Stdout and Stderr are what that has printed.
	HasRun bool   `json:"hasRun,omitzero"`
	Stdout string `json:"stdout,omitzero"`
	Stderr string `json:"stderr,omitzero"`
	// ListBytes and then Bytes follow the reply of Get.
	ListBytes int64 `json:"listBytes,omitzero"`
	Bytes     int64 `json:"bytes,omitzero"`
	// HasLongPath says that these lack an entry whose path is too long for an archive.
	HasLongPath bool `json:"hasLongPath,omitzero"`
}

// Each item of Get's list is one of these letters, a path and a NUL.
const (
	// Deleted is an entry that is gone, or is now of another kind.
	Deleted = 'd'
	// Special is a named pipe, a socket or a device, which no archive holds.
	Special = 's'
)

// maxReply bounds a reply, in bytes.
const maxReply = 1 << 20

func writeReply(to io.Writer, r Reply) error {
	text, err := json.Marshal(r, jsontext.AllowInvalidUTF8(true)) // errors name files
	if err != nil {
		return err
	}
	_, err = to.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
	return err
}

// ReadReply reads no further than the reply.
func ReadReply(from io.Reader) (r Reply, err error) {
	var size uint32
	if err := binary.Read(from, binary.BigEndian, &size); err != nil {
		return r, err
	}
	if size > maxReply {
		return r, fmt.Errorf("the reply has %d bytes", size)
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(from, text); err != nil {
		return r, err
	}
	err = json.Unmarshal(text, &r)
	return r, err
}
