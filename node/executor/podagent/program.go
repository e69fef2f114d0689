//go:build linux

package podagent

import (
	"debug/elf"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// Path is where containers have the agent.
const Path = "/.starling/starling"

// CommandLine starts the agent in a role.
func CommandLine(role string, args ...string) []string {
	return append([]string{Path, "shim", Command, role}, args...)
}

// CheckProgram says why a copy of starling can't run in every image; nil if it can.
func CheckProgram(path string) error {
	if err := unix.Access(path, unix.X_OK); err != nil {
		return fmt.Errorf("%s can't be run; mount its file system without noexec: %w", path, err)
	}
	file, err := elf.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return errors.New("this starling isn't a static build; build it with CGO_ENABLED=0")
	}
	return nil
}
