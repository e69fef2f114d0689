//go:build linux

// Command starling-as-user is the one program that Starling's executor for Slurm runs through sudo. It serves package asuser
// on its standard input, as the user whom sudo has made it.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"starling/node/executor/slurm/asuser"
)

func main() {
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, "starling-as-user:", err)
		os.Exit(1)
	}
}

func serve() error {
	if len(os.Args) > 1 {
		return errors.New("it takes no arguments; only Starling's executor starts it")
	}
	// A static program can't ask the site's directory service, and sudo may have left its caller's name in the environment.
	lookUp := exec.Command("/usr/bin/id", "--user", "--name")
	lookUp.Env = []string{}
	printed, err := lookUp.Output()
	if err != nil {
		return fmt.Errorf("find the login of uid %d: %w", os.Getuid(), err)
	}
	login := strings.TrimSpace(string(printed))
	if err := asuser.CheckUser(login, os.Getuid()); err != nil {
		return err
	}
	if os.Getenv("SUDO_UID") == strconv.Itoa(os.Getuid()) {
		return fmt.Errorf("the login %s is the executor's own, which runs no jobs", login)
	}
	settings, err := asuser.ReadSettings(asuser.SettingsFile)
	if err != nil {
		return err
	}
	settings.Directory = asuser.DirectoryOf(settings.Directory, login)
	return asuser.Serve(0, settings)
}
