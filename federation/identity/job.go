package identity

import (
	"errors"
	"strconv"
	"strings"
)

// JobID is what users call a job by: the UUID of its session, or UUID_INDEX for a run of an array. The second form
// is valid before the run has a session, and stays valid if the run is submitted again.
type JobID struct {
	Session UUID
	Run     string // the index; "" for the session itself
}

// ParseJobID reads either form.
func ParseJobID(text string) (JobID, error) {
	session, run, isRun := strings.Cut(text, "_")
	id, err := ParseUUID(session)
	if err != nil || !isRun {
		return JobID{Session: id}, err
	}
	index, err := strconv.ParseUint(run, 10, 31)
	if err != nil {
		return JobID{}, errors.New("not the id of a run (want the array's UUID, _ and an index)")
	}
	return JobID{id, strconv.FormatUint(index, 10)}, nil
}

// String returns the form that ParseJobID reads.
func (id JobID) String() string {
	if id.Run == "" {
		return id.Session.String()
	}
	return id.Session.String() + "_" + id.Run
}

// MarshalText implements encoding.TextMarshaler.
func (id JobID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *JobID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseJobID(string(text))
	return err
}
