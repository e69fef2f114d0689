package work

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// CASA plans by the machine's memory, and is then killed at the job's limit. Only a file of settings can tell it less.

// CASAPath is where containers have that file.
const CASAPath = "/.starling/casarc"

// casaPercent is the part of the booked memory that CASA may plan with. Python and CASA's libraries need the rest.
const casaPercent = 70

// CASAFile is where the file lies on this machine.
func (d Dir) CASAFile() string { return d.Join("casarc") }

// WriteCASAFile writes the file. A container's program may read it as another user.
func (a *Attempt) WriteCASAFile() error {
	file, err := os.Create(a.Dir.CASAFile())
	if err != nil {
		return err
	}
	if gib := a.Despatch.Resources.Memory; gib > 0 {
		_, err = fmt.Fprintf(file, "system.resources.memory: %d\n", gib*1024*casaPercent/100)
	}
	return errors.Join(err, file.Chmod(0o644), file.Close())
}

// CASAVariables are what an environment needs for CASA to read a file after the user's own, whose settings then win.
// CASARCFILES replaces CASA's list of files. So there is no variable if the environment changes that list, or has no HOME.
func CASAVariables(environment []string, file string) []string {
	home := ""
	for _, variable := range environment {
		switch name, value, _ := strings.Cut(variable, "="); name {
		case "CASARCFILES", "CASAPATH", "AIPSPATH":
			return nil
		case "HOME":
			home = value
		}
	}
	if home == "" {
		return nil
	}
	return []string{fmt.Sprintf("CASARCFILES=%[1]s/.casarc:%[1]s/.casa/rc:%[1]s/.aipsrc:%s", home, file)}
}
