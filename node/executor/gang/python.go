//go:build linux

package gang

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

func isPython(program string) bool { return strings.HasPrefix(filepath.Base(program), "python") }

// pythonProgram returns the index of the script, -c or -m in a command that starts Python; 0 if it has none.
func pythonProgram(argv []string) int {
	i := 0
	if filepath.Base(argv[0]) == "env" && len(argv) > 1 { // of a #! line
		i++
	}
	if !isPython(argv[i]) {
		return 0
	}
	for i++; i < len(argv); i++ {
		switch word := argv[i]; {
		case word == "-c" || word == "-m" || !strings.HasPrefix(word, "-"):
			return i
		case word == "-W" || word == "-X":
			i++
		case word == "-" || strings.Trim(word[1:], "bBEIOqsSuv") != "" && word[1] != 'W' && word[1] != 'X':
			return 0
		}
	}
	return 0
}

// abortOnException runs a Python program by mpi4py's runner, if that is installed. Otherwise a rank with an uncaught
// exception waits in MPI_Finalize for the others, and these for it.
func abortOnException(argv []string) []string {
	i := pythonProgram(argv)
	if i == 0 || argv[i] == "-m" && strings.HasPrefix(strings.Join(argv[i+1:], " "), "mpi4py") ||
		exec.Command(argv[0], slices.Concat(argv[1:i], []string{"-c", "import mpi4py.run"})...).Run() != nil {
		return argv
	}
	return slices.Concat(argv[:i], []string{"-m", "mpi4py"}, argv[i:])
}

// modulePath is the variable by which other Python processes find the modules beside a command's script.
func modulePath(argv []string) []string {
	dir := "."
	if script, err := filepath.EvalSymlinks(argv[pythonProgram(argv)]); err == nil && !isPython(script) {
		dir = filepath.Dir(script)
	}
	dir, _ = filepath.Abs(dir)
	return []string{strings.TrimSuffix("PYTHONPATH="+dir+":"+os.Getenv("PYTHONPATH"), ":")}
}
