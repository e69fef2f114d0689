package despatch

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"strings"
	"time"
)

// Updates is a series of events of one attempt, in the order they happened.
type Updates struct {
	Fence   uint64   `json:"fence"`
	Updates []Update `json:"updates"`
	// WalltimeSeconds is for how long the executor lets the work run, as far as it knows:
	// where the node knows better, it answers at once. 0 says nothing.
	WalltimeSeconds float64 `json:"walltimeSeconds,omitzero"`
	// Usage is what the program has used so far; nil says nothing.
	Usage *Usage `json:"usage,omitempty"`
	// Unsent says why results can't reach the node at present, such as a proxy that refuses them. For as long as
	// reports have it, the job waits for them, also past its time limit.
	Unsent string `json:"unsent,omitempty"`
}

// The types of update.
const (
	ActionStarted   = "action-started"
	ActionCompleted = "action-completed"
	ActionFailed    = "action-failed"
	ExposureTaken   = "exposure"
	LogLine         = "log"
	Progressed      = "progress"
	FileSeen        = "file"
	Heartbeat       = "heartbeat"
)

// Update is one event. Key is unique within the attempt; Time is the
// executor's own clock, by which the session's phases are dated as long as it is
// not ahead of the node's, and behind it by a lease at most.
type Update struct {
	Key      string    `json:"key"`
	Type     string    `json:"type"`
	Action   string    `json:"action,omitempty"`
	Time     time.Time `json:"time"`
	Message  string    `json:"message,omitempty"`  // of a log line, or of progress
	Progress *float64  `json:"progress,omitempty"` // 0 to 1
	// Start is when an action that waits is expected to begin; its Message says what for. Such
	// progress, without a number, has the session wait: that costs nothing and takes no walltime.
	Start time.Time `json:"start,omitzero"`
	// Bytes is how much a stage-data action that is completed has fetched: by it, and
	// by the times of its start and its end, the node learns how fast data come.
	Bytes    int64     `json:"bytes,omitzero"`
	Exposure *Exposure `json:"exposure,omitempty"`
	File     *File     `json:"file,omitempty"`
	// Connector is what was opened; of one that was closed, the name will do.
	Connector *Connector `json:"connector,omitempty"`
	// Step is how a run action of a task went that is completed, or has failed.
	Step *Step `json:"step,omitempty"`
	// Consent makes a log line the reply to UpdatesAnswer.ProposedSeconds. The Message of a refusal says why.
	Consent *Consent `json:"consent,omitempty"`
	// Packages makes a log line a message for the user about the job's requirements: see PackagesInstalling.
	Packages string `json:"packages,omitempty"`
	// Vacated makes a log line say that the job has left its machines, and only waits for its files. The node frees its booking.
	Vacated bool `json:"vacated,omitzero"`
	// Machine is where a program has started, if the executor has several.
	Machine Machine `json:"machine,omitzero"`
}

// Machine is one of a batch system's.
type Machine struct {
	Name string   `json:"name"`
	Size Capacity `json:"size"`
}

// Consent says whether a job can have a proposed time limit.
type Consent struct {
	Seconds float64 `json:"seconds"`
	Given   bool    `json:"given"`
}

// Exposure is one observation, or a part of one: several may share an id.
type Exposure struct {
	ID    string    `json:"id"`
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
	Files []File    `json:"files,omitempty"`
}

// Roles of a file.
const (
	RoleOutput = "output"
	RoleStdout = "stdout"
	RoleStderr = "stderr"
)

// File is something that an attempt has produced. A file that is still being
// written has no checksum; the broker serves what is there.
type File struct {
	Name     string `json:"name"`               // relative, with forward slashes
	Location string `json:"location,omitempty"` // a URL, file:// where the node shares the file system
	Bytes    int64  `json:"bytes"`
	SHA256   string `json:"sha256,omitempty"` // hexadecimal
	Role     string `json:"role,omitempty"`   // output where absent
	// Storage is the id of the Storage that holds the file and outlives the
	// session; the file is listed as long as that is kept.
	Storage string `json:"storage,omitempty"`
	// Untouched says that the file was staged, and that the program has not changed it.
	Untouched bool `json:"untouched,omitempty"`
}

// StorageMargin is how many bytes an attempt may have beyond the storage that it has booked. A
// session whose data fill that exactly still has a script, and prints a log.
const StorageMargin = 16 << 20

// Piece is a part of a file that an executor sends to a node with which it shares
// no file system. Where the whole file is known, so are its Bytes and SHA256.
type Piece struct {
	Name   string
	Role   string // output, stdout or stderr
	Offset int64  // of the piece's first byte in the file
	Bytes  int64  // of the whole file
	SHA256 string // of the whole file, hexadecimal; empty: it may still grow
	// Archive says that this is no piece but a tar archive of whole files, each with its
	// own name; nothing else of the piece is set then.
	Archive bool
}

// Received says how many bytes of a file the node has: where to go on. Of an archive it is
// the bytes of all its files.
type Received struct {
	Bytes int64 `json:"bytes"`
	Files int   `json:"files,omitzero"` // of an archive
}

// UpdatesAnswer says what became of a report, renews the lease, and carries the
// broker's order to stop, if there is one.
type UpdatesAnswer struct {
	Accepted   int   `json:"accepted"`
	Duplicates int   `json:"duplicates"`
	Lease      Lease `json:"lease"`
	Stop       *Stop `json:"stop,omitempty"`
	// WalltimeSeconds replaces that of the despatch, where the user has asked for more time
	// since: how long the run action may take in all. 0: nothing has changed.
	WalltimeSeconds float64 `json:"walltimeSeconds,omitzero"`
	// ProposedSeconds asks an executor with ConfirmsWalltime whether the run action could take so long in all. It is
	// repeated until a Consent replies. The limit changes only with WalltimeSeconds.
	ProposedSeconds float64 `json:"proposedSeconds,omitzero"`
	// Shells are the ids of shells that the job's owner waits for: see Client.Shell.
	Shells []string `json:"shells,omitempty"`
}

// Stop orders the executor to end the work and then to send its completion.
type Stop struct {
	Reason  string `json:"reason"` // CANCELLED, or WALLTIME
	Message string `json:"message,omitempty"`
	// Deadline is until when the program may go on, to save what it has: kill what
	// still runs then. Others may have booked the time after it.
	Deadline time.Time `json:"deadline,omitzero"`
}

// Reasons of a Stop.
const (
	StopCancelled = "CANCELLED"
	StopWalltime  = "WALLTIME"
	StopPreempted = "PREEMPTED" // for an urgent job or a drain; the session runs again
)

// Outcome is how an attempt ended.
type Outcome string

// The outcomes of a completion.
const (
	Completed Outcome = "COMPLETED"
	Partial   Outcome = "PARTIAL"
	Failed    Outcome = "FAILED"
	Abandoned Outcome = "ABANDONED"
)

// Completion is the final report of an attempt: how it ended and what it used.
type Completion struct {
	Fence uint64    `json:"fence"`
	Key   string    `json:"key"`
	Time  time.Time `json:"time"`
	// IDs are of the identification, never names: tag, programme, proposal,
	// user, group, and session. Those that aren't the attempt's own are refused.
	IDs       map[string]string `json:"ids,omitempty"`
	Outcome   Outcome           `json:"outcome"`
	Failure   *Failure          `json:"failure,omitempty"`
	Resources []Resource        `json:"resources,omitempty"`
	Quality   []Quality         `json:"quality,omitempty"`
	// Usage is what the program has really used; nil: as last reported.
	Usage *Usage `json:"usage,omitempty"`
	// Files lists all that is kept, with size and checksum.
	Files []File `json:"files,omitempty"`
	// Manifest describes the results, where Files can't. Nodes before ProtocolManifest ignore it.
	Manifest *Manifest `json:"manifest,omitempty"`
	// ExitCode is the program's exit status, where it had one.
	ExitCode *int `json:"exitCode,omitempty"`
	// Cause is why the program has ended; "": the executor doesn't say.
	Cause Cause `json:"cause,omitempty"`
	// Steps are the run actions of a task that have ended, in their order.
	Steps []Step `json:"steps,omitempty"`
	// Warnings are for the job's user, who gets the first five if the attempt has completed.
	Warnings []string `json:"warnings,omitempty"`
	// CheckpointError says why the checkpoint of a preempted attempt was not saved, for its user.
	CheckpointError string `json:"checkpointError,omitempty"`
	// CheckpointChanged says that the program has changed its checkpoint, which was sent. It is set with Checkpoint.AtLimit.
	CheckpointChanged bool       `json:"checkpointChanged,omitzero"`
	Provenance        Provenance `json:"provenance,omitzero"`
}

// UnchangedInputs begins the warning that names the writable inputs which are no results.
const UnchangedInputs = "unchanged, and so not among the results: "

// NewWorkdir begins the warning that a job has made its working directory, in a store that its node can't look into.
const NewWorkdir = "the job has started in a new, empty directory, since this one didn't exist: "

// CodeKilled is the code of a Failure whose program was killed, as shells have it.
const CodeKilled = 128 + 9

// OutOfMemory ends the message of such a Failure if the job had used more memory than it has booked. Executors of all
// releases say it.
const OutOfMemory = "GiB of memory; book more"

// IsOutOfMemory reports whether a failure, which may be nil, is one of those. Completion.Cause doesn't depend on words.
func (f *Failure) IsOutOfMemory() bool {
	return f != nil && f.Code == CodeKilled && strings.Contains(f.Message, OutOfMemory)
}

// CodeWalltime is the code of a Failure whose program was stopped because its time was up.
const CodeWalltime = 602

// Codes of failures for which the node can name a cause, as it can for CodeLost.
const (
	CodeStaging  = 603 // data could not be staged
	CodeSpace    = 604 // a disk is full
	CodeInternal = 607 // the executor itself failed
)

// The results of a probe: a job without anything of a user's, which an executor runs after a failure.
const (
	ProbePassed = "passed" // the executor works, so the attempt counts against its job
	ProbeFailed = "failed" // the executor is sick
)

// Failure says why an attempt did not complete.
type Failure struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	// Doubtful says that the job may have caused a failure with CodeInternal, for example by its image. Nodes that
	// know Probe assume that of every failure.
	Doubtful bool `json:"doubtful,omitzero"`
	// Probe is ProbePassed or ProbeFailed, for a probe that began after this failure; "": nothing is known.
	Probe string `json:"probe,omitempty"`
	// Unstarted says that no program of the attempt has begun, or ever will. False: that isn't certain.
	Unstarted bool `json:"unstarted,omitzero"`
	// Retry asks for another attempt.
	Retry bool `json:"retry,omitzero"`
	// VetoSeconds is how long not to try again. On the wire it asks for another attempt
	// by itself, unless retry is false.
	VetoSeconds int64 `json:"vetoSeconds,omitzero"`
}

// UnmarshalJSONFrom reads a failure, and takes a veto without retry for what it means.
func (f *Failure) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	type plain Failure
	var wire struct {
		plain
		Retry *bool `json:"retry"`
	}
	if err := json.UnmarshalDecode(in, &wire); err != nil {
		return err
	}
	*f = Failure(wire.plain)
	f.Retry = f.VetoSeconds > 0
	if wire.Retry != nil {
		f.Retry = *wire.Retry
	}
	return nil
}

// Resource is an amount of something that was used.
type Resource struct {
	Name   string  `json:"name"`
	Amount Decimal `json:"amount"`
	Unit   string  `json:"unit"`
}

// Quality is a measure of what came out.
type Quality struct {
	ID          string  `json:"id"`
	Value       float64 `json:"value"`
	Description string  `json:"description,omitempty"`
}

// Decimal is a number as it was written, so that no digit is lost. On the wire
// it may be a string or a number; it is written as a string.
type Decimal string

// UnmarshalJSONFrom reads a JSON string or number.
func (d *Decimal) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	value, err := in.ReadValue()
	if err != nil {
		return err
	}
	switch value.Kind() {
	case '"':
		var text string
		if err := json.Unmarshal(value, &text); err != nil {
			return err
		}
		*d = Decimal(text)
	case '0':
		*d = Decimal(value)
	default:
		return errors.New("want a decimal number, or a string that holds one")
	}
	return nil
}
