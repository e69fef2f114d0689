package upstream

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
)

// A Python is the prefix under which an interpreter is installed with pip, setuptools and cloudpickle.
type Python string

const debian Python = "/usr"

// ChosenPython is $TEST_PYTHON, which the Makefile sets to the directory of a recipe, or else Debian's.
func ChosenPython() Python { return cmp.Or(Python(os.Getenv("TEST_PYTHON")), debian) }

// Program is the interpreter.
func (p Python) Program() string { return filepath.Join(string(p), "bin/python3") }

// Path is a PATH in which python3 is this interpreter.
func (p Python) Path() string { return filepath.Dir(p.Program()) + ":/usr/bin:/bin" }

// Wheels is a directory with wheels of pip and setuptools.
func (p Python) Wheels() string {
	if p == debian {
		return "/usr/share/python-wheels"
	}
	return filepath.Join(string(p), "wheels")
}

// Configuration is the YAML that makes this interpreter the python3 of a node's jobs.
func (p Python) Configuration() string {
	if p == debian {
		return ""
	}
	return fmt.Sprintf("executor: {process: {visible: [%q], environment: {PATH: %q}}}\n", p, p.Path())
}
