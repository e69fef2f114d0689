package skaha

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"starling/node/data/atomicfile"
	"starling/node/executor/batch"
	"starling/node/executor/work"
)

// files is the directory through which a session and this machine tell each other of a job. The
// session's user owns nothing there, and writes into files that are there already: no link of
// his leads anybody anywhere. All paths to it have a part that nobody guesses.
type files string

const (
	runFile   = "run"   // the script
	begunFile = "begun" // written when the program is about to begin
	endedFile = "ended" // and when it has ended: with its exit code, at last
	timeFile  = "time"  // how many seconds the program may run, at least
	takenDir  = "taken" // has a directory once a session performs the job
)

// filesOf are those of a job.
func filesOf(job *batch.Job) files { return files(job.Dir.Join(job.Name)) }

func (f files) join(name string) string { return filepath.Join(string(f), name) }

// make makes a job's files, and lets its session come to them and to the work directory. They
// may be there from a try of which nobody knew whether the platform had heard it.
func (f files) make(job *batch.Job, script string) error {
	for _, dir := range []string{string(f), f.join(takenDir)} {
		if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := errors.Join(atomicfile.WriteUnsynced(f.join(runFile), []byte(script), 0o644), f.allow(job.Walltime)); err != nil {
		return err
	}
	for _, file := range []string{f.join(begunFile), f.join(endedFile), job.Dir.Join(work.StdoutFile), job.Dir.Join(work.StderrFile)} {
		open, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		if err := errors.Join(open.Chmod(0o666), open.Close()); err != nil {
			return err
		}
	}
	for dir, mode := range map[string]fs.FileMode{job.Root: 0o711, string(job.Dir): 0o711, string(f): 0o711, f.join(takenDir): 0o777, job.Dir.Work(): 0o777} {
		if err := os.Chmod(dir, mode); err != nil {
			return err
		}
	}
	return nil
}

// late is how much longer the session lets a program run than the node, which ends it in time
// while it is there.
const late = time.Minute

// allow says how long the program may run; 0: for ever.
func (f files) allow(walltime time.Duration) error {
	seconds := int64(math.MaxInt32)
	if walltime > 0 {
		seconds = min(seconds, int64((walltime+late)/time.Second))
	}
	return f.ration(seconds)
}

// ration says so in seconds. The session reads it now and then.
func (f files) ration(seconds int64) error {
	return atomicfile.WriteUnsynced(f.join(timeFile), fmt.Appendln(nil, seconds), 0o644)
}

// began is when the program did; zero: it hasn't.
func (f files) began() time.Time { return written(f.join(begunFile)) }

// over reports whether the session has done all that it was to.
func (f files) over() bool {
	_, whole := f.ended()
	return whole
}

// finished reports whether the program has ended by itself, and not because its pod was stopped.
func (f files) finished() bool {
	told, whole := f.ended()
	return whole && !told.stopped
}

// written is when a file was last written to; zero where it is empty, or isn't there.
func written(file string) time.Time {
	info, err := os.Lstat(file)
	if err != nil || info.Size() == 0 {
		return time.Time{}
	}
	return info.ModTime().UTC()
}

// result is what a session tells of its program's end.
type result struct {
	code   int
	cpu    *time.Duration // nil: not known
	killed bool           // a process was, for want of memory
	// stopped says that the session was asked to end; expired that it ended the program when its time was over.
	stopped, expired bool
}

// maxEnded bounds what a session says of its end, which its program may have written.
const maxEnded = 4 << 10

// ended reads what a session has told; false where that isn't all.
func (f files) ended() (result, bool) {
	open, err := os.OpenFile(f.join(endedFile), os.O_RDONLY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return result{}, false
	}
	defer open.Close()
	text, err := io.ReadAll(io.LimitReader(open, maxEnded))
	if err != nil {
		return result{}, false
	}
	return resultOf(string(text))
}

// times are those of a shell: its own and its children's, user and system.
var times = regexp.MustCompile(`([0-9]+)m([0-9]+)[.,]?([0-9]*)s`)

// resultOf reads what a session has written: the shell's times, how many processes were killed,
// and at last the exit code.
func resultOf(text string) (r result, whole bool) {
	var spent []time.Duration
	for line := range strings.Lines(text) {
		word, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		number, err := strconv.Atoi(value)
		switch {
		case word == "exit" && err == nil && number >= 0 && number <= 255 && strings.HasSuffix(line, "\n"):
			r.code, whole = number, true
		case word == "stopped":
			r.stopped = true
		case word == "expired":
			r.expired = true
		case word == "killed" && err == nil:
			r.killed = r.killed || number > 0
		default:
			for _, part := range times.FindAllStringSubmatch(line, -1) {
				d, err := time.ParseDuration(part[1] + "m" + part[2] + "." + part[3] + "s")
				if err == nil {
					spent = append(spent, d)
				}
			}
		}
	}
	if len(spent) == 4 {
		cpu := spent[2] + spent[3]
		r.cpu = &cpu
	}
	return r, whole
}
