package workflow

import (
	"embed"
	"io/fs"
	"strings"
)

// driver has the Python programs that run cwltool and Snakemake, each with the engine's own command line.
//
//go:embed driver/*.py
var driver embed.FS

const driverDirectory = Reserved + "driver"

// writeDriver returns shell commands that put the driver into the current directory.
func writeDriver() string {
	var b strings.Builder
	b.WriteString("mkdir -p " + driverDirectory + "\n")
	files, _ := fs.ReadDir(driver, "driver") // embedded files are always there
	for _, f := range files {
		source, _ := driver.ReadFile("driver/" + f.Name())
		b.WriteString("cat >" + driverDirectory + "/" + f.Name() + " <<'END OF FILE'\n" + string(source) + "END OF FILE\n")
	}
	return b.String()
}

// cwltoolPython finds the Python that has cwltool's modules. There is none where cwltool is a
// site's wrapper.
const cwltoolPython = `python=$(sed -n '1s/^#! *\(.*python.*\)/\1/p' "$(command -v cwltool)")` + "\n"

// cwltool returns the command that runs cwltool with some options, by the driver if it can.
func cwltool(options ...string) []string {
	const start = cwltoolPython + `[ -n "$python" ] || exec cwltool "$@"
exec $python ` + driverDirectory + ` "$@"`
	command := append([]string{"sh", "-c", start, "cwltool"}, options...)
	return append(command, "--disable-color", "--outdir", wordOutputs, wordOptions, wordWorkflow, wordOriginal)
}
