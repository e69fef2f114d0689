//go:build linux

package process

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAProgramCanSyncWhatItHasPrinted(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`echo one; python3 -c 'import os; os.fsync(1); os.fdatasync(2)' && echo two >/dev/stdout; echo three`))
		assert.Equal(t, "one\ntwo\nthree\n", content(t, done, "stdout"), content(t, done, "stderr"))
	})
}

func TestARedirectedStreamIsSyncedByTheKernel(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`sync() { python3 -c 'import os; os.fsync(1)'; }; sync >file; echo $?; sync >/dev/null; echo $?`))
		assert.Equal(t, "0\n1\n", content(t, done, "stdout"))
		assert.Contains(t, content(t, done, "stderr"), "Invalid argument")
	})
}

func TestWhatPythonHasPrintedSurvivesSIGTERM(t *testing.T) {
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`python3 -c 'import os; print("channel 1"); os.kill(os.getpid(), 15)'`))
	assert.Equal(t, "channel 1\n", content(t, done, "stdout"))
}

func TestNumPySavesToStandardOutput(t *testing.T) {
	const save = `/usr/bin/python3 -c 'import numpy, sys; numpy.save(sys.stdout.buffer, numpy.frombuffer(b"data", "u1"))'`
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(save))
	assert.Nil(t, done.Failure)
	assert.True(t, strings.HasSuffix(content(t, done, "stdout"), "\ndata"), content(t, done, "stdout"))
}

func TestPythonStillWritesWholeLinesAndWholeBlocks(t *testing.T) {
	const program = `
import os, sys
print("half", end=""); os.write(1, b"other\n"); print(" a", "line")
print(hasattr(sys.stdout.buffer, "raw"))  # a buffer repeats a short write`
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`python3 -c '`+program+`'`))
	assert.Equal(t, "other\nhalf a line\nTrue\n", content(t, done, "stdout"), content(t, done, "stderr"))
}

func TestPythonKeepsItsOwnCustomisationAndPath(t *testing.T) {
	const script = `mkdir lib; echo 'print("own")' >lib/sitecustomize.py
		PYTHONPATH=$PYTHONPATH:lib python3 -c 'import sys; print([p for p in sys.path if "hints" in p], sys.stdout.line_buffering)'`
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(script))
	assert.Equal(t, "own\n[] True\n", content(t, done, "stdout"), content(t, done, "stderr"))
}

func TestPythonKeepsItsBufferInAScriptsOwnPipesAndFiles(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		done := run(t, b, shellLine(`ask() { python3 -c 'import sys; print(sys.stdout.line_buffering)'; }
			ask; ask | cat; ask >result; cat result; _STARLING_LOG=$PWD/log ask >log; cat log`))
		assert.Equal(t, "True\nFalse\nFalse\nTrue\n", content(t, done, "stdout"), content(t, done, "stderr"))
	})
}

func TestASignalHandlerOfPythonMayPrintDuringAPrint(t *testing.T) {
	const program = `
import signal, sys
handled = 0
def handle(*_):
    global handled
    handled += 1
    print("saving")
signal.signal(signal.SIGALRM, handle)
signal.setitimer(signal.ITIMER_REAL, 0.002, 0.002)
while handled < 100:
    print("working")
signal.setitimer(signal.ITIMER_REAL, 0)
print(handled, file=sys.stderr)`
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`python3 -c '`+program+`'`))
	assert.Nil(t, done.Failure)
	assert.Equal(t, fmt.Sprintln(strings.Count(content(t, done, "stdout"), "saving")), content(t, done, "stderr"))
}

// A script that adds to an empty PYTHONPATH leaves an empty entry, which stands for the working directory.
func TestAScriptThatExtendsPythonsPathStillFindsItsModules(t *testing.T) {
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`mkdir bin; echo 'import mine' >bin/main.py; echo 'print("found")' >mine.py
		PYTHONPATH=$PYTHONPATH:lib python3 bin/main.py; python3 bin/main.py || echo missing`))
	assert.Equal(t, "found\nmissing\n", content(t, done, "stdout"))
}

// This script would have left no empty entry, but Python can't tell it from the one above.
func TestTheWorkingDirectoryHidesNoOtherModule(t *testing.T) {
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`mkdir bin lib; echo 'import config, tempfile' >bin/fit.py
		echo 'print("lib")' >lib/config.py; echo 'print("wrong")' | tee config.py >random.py
		PYTHONPATH=${PYTHONPATH:+$PYTHONPATH:}$PWD/lib python3 bin/fit.py; PYTHONPATH=$PWD/lib${PYTHONPATH:+:$PYTHONPATH} python3 bin/fit.py`))
	assert.Equal(t, "lib\nlib\n", content(t, done, "stdout"), content(t, done, "stderr"))
}

func TestPythonFindsAScriptsModulesAfterItHasChangedDirectory(t *testing.T) {
	done := run(t, newBackend(t, t.TempDir(), sandboxOff), shellLine(`mkdir bin out; echo 'import os; os.chdir("out"); import mine, made' >bin/main.py
		echo 'print("mine")' >mine.py; echo 'print("made")' >out/made.py; PYTHONPATH=$PYTHONPATH:lib python3 bin/main.py`))
	assert.Equal(t, "mine\nmade\n", content(t, done, "stdout"), content(t, done, "stderr"))
}
