package workload

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Job is one line of a log. Times are in whole seconds; −1 is what the log doesn't know.
type Job struct {
	Line           int    // in the log, from 1
	Number         int64  // field 1
	Submit         int64  // field 2, since the log's start
	Run            int64  // field 4
	AllocatedProcs int64  // field 5
	RequestedProcs int64  // field 8
	RequestedTime  int64  // field 9
	User           string // field 12, a number or a name; "" if the log doesn't know
	Partition      string // field 16, likewise; in the log of a grid, the site
}

// Trace is a log.
type Trace struct {
	MaxProcs int64 // what the header says the machine has; 0 if it doesn't
	Jobs     []Job // as they stand in the log
	Parts    int   // lines that tell of a part of the job before them, which was interrupted
	nodes    int64 // what the header says the machine has
}

// Bounds of a log that Read takes.
const (
	MaxJobs   = 100_000_000
	maxLine   = 64 << 10 // bytes
	maxNumber = 1 << 40  // of seconds, or processors
	// needed is how many fields a line must have. Those after them may be missing, as if they were −1: programs that
	// write logs often leave out what they don't know.
	needed = 5
)

// Read reads a log in the Standard Workload Format, version 2, plain or packed with gzip. Errors name the line.
// The format is described at https://www.cs.huji.ac.il/labs/parallel/workload/swf.html.
//
// It takes what logs are like rather than what the format says: a byte-order mark, comments with #, numbers with a
// fraction, fewer fields or more. What is negative or NaN is unknown.
func Read(r io.Reader) (*Trace, error) {
	plain, err := unpacked(r)
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	trace := &Trace{}
	number := 0
	for more := true; more; {
		number++
		line, err := plain.ReadSlice('\n')
		more = err == nil
		if err != nil && err != io.EOF { // what was read of a broken line is not worth a look
			return nil, fmt.Errorf("read log: line %d: %w", number, explained(err))
		}
		if err := trace.line(bytes.TrimSpace(line), number); err != nil {
			return nil, fmt.Errorf("read log: line %d: %w", number, err)
		}
	}
	trace.MaxProcs = cmp.Or(trace.MaxProcs, trace.nodes)
	if len(trace.Jobs) == 0 {
		return nil, fmt.Errorf("read log: no jobs in %d lines", number)
	}
	return trace, nil
}

// line takes in one line.
func (t *Trace) line(line []byte, number int) error {
	switch {
	case len(line) == 0:
		return nil
	case line[0] == ';', line[0] == '#':
		t.header(line[1:])
		return nil
	case len(t.Jobs) == MaxJobs:
		return fmt.Errorf("more than %d jobs", MaxJobs)
	}
	job, status, err := parse(line)
	if err != nil {
		return err
	}
	if n := len(t.Jobs); n > 0 && 2 <= status && status <= 4 && t.Jobs[n-1].Number == job.Number {
		t.Parts++
		return nil
	}
	job.Line = number
	t.Jobs = append(t.Jobs, job)
	return nil
}

// unpacked returns what r holds, unpacked if it begins as gzip does, and in UTF-8 if it begins with the mark of another
// encoding.
func unpacked(r io.Reader) (*bufio.Reader, error) {
	buffered := bufio.NewReaderSize(r, maxLine)
	plain := io.Reader(buffered)
	if magic, _ := buffered.Peek(2); bytes.Equal(magic, []byte{0x1f, 0x8b}) {
		packed, err := gzip.NewReader(buffered)
		if err != nil {
			return nil, explained(err)
		}
		plain = packed
	}
	return bufio.NewReaderSize(transform.NewReader(plain, unicode.BOMOverride(transform.Nop)), maxLine), nil
}

func explained(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("the gzip data is cut short: %w", err)
	case errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader):
		return fmt.Errorf("the gzip data is damaged: %w", err)
	case errors.Is(err, bufio.ErrBufferFull):
		return fmt.Errorf("longer than %d bytes: %w", maxLine, err)
	}
	return err
}

// header takes what we use of a comment: the size of the machine. Logs that don't say how many processors it has may
// say how many nodes.
func (t *Trace) header(comment []byte) {
	name, value, _ := bytes.Cut(comment, []byte{':'})
	procs, nodes := isNamed(name, "MaxProcs"), isNamed(name, "MaxNodes")
	if !procs && !nodes {
		return
	}
	value, _, _ = bytes.Cut(bytes.TrimSpace(value), []byte{' '})
	n, err := strconv.ParseInt(string(bytes.ReplaceAll(value, []byte{','}, nil)), 10, 64) // 1,024
	if err != nil || n <= 0 || n > maxNumber {
		return
	}
	if procs {
		t.MaxProcs = n
		return
	}
	t.nodes = n
}

func isNamed(name []byte, wanted string) bool {
	return bytes.EqualFold(bytes.TrimSpace(name), []byte(wanted))
}

// parse reads the line of a job, and its status. Only the fields that we use are looked at.
func parse(line []byte) (job Job, status int64, err error) {
	job = Job{RequestedProcs: -1, RequestedTime: -1}
	status = -1
	wanted := [...]*int64{
		0: &job.Number, 1: &job.Submit, 3: &job.Run, 4: &job.AllocatedProcs, 7: &job.RequestedProcs, 8: &job.RequestedTime,
		10: &status,
	}
	count := 0
	for field := range bytes.FieldsSeq(line) {
		if count++; count > len(wanted) {
			job.setName(count, field)
			continue
		}
		to := wanted[count-1]
		if to == nil {
			continue
		}
		if *to, err = whole(field); err != nil {
			return job, status, fmt.Errorf("field %d: %w", count, err)
		}
	}
	if count < needed {
		return job, status, fmt.Errorf("%d fields; a job has 18, and at least the first %d", count, needed)
	}
	return job, status, nil
}

// setName takes the fields that may be names instead of numbers.
func (j *Job) setName(number int, field []byte) {
	const user, partition = 12, 16
	switch {
	case field[0] == '-':
	case number == user:
		j.User = string(field)
	case number == partition:
		j.Partition = string(field)
	}
}

// whole reads a number, −1 if it is unknown. Parts of a second or of a processor count as whole ones.
func whole(field []byte) (int64, error) {
	value, err := strconv.ParseInt(string(field), 10, 64)
	if err != nil {
		f, err := strconv.ParseFloat(string(field), 64)
		if err != nil && !errors.Is(err, strconv.ErrRange) {
			return 0, fmt.Errorf("%.40q is not a number", field)
		}
		if f != f {
			return -1, nil
		}
		value = int64(math.Ceil(min(max(f, -1), 2*maxNumber)))
	}
	if value > maxNumber {
		return 0, fmt.Errorf("%s is out of range", field)
	}
	return max(value, -1), nil
}
