// Command apptainer stands in for Apptainer 1.4, which Debian lacks. TestRealApptainer holds it to the real program.
//
// Its first argument is a directory with the files of all images in root, and the configuration of each under its tag
// and its digest. A SIF file is a copy of such a configuration.
package main

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

func main() {
	var words []string
	options := map[string][]string{}
	for _, arg := range os.Args[2:] {
		if name, value, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "--") && len(words) < 2 {
			options[name] = append(options[name], value)
		} else {
			words = append(words, arg)
		}
	}
	switch {
	case words[0] == "pull":
		pull(words[1], words[2])
	case words[0] != "sif":
		run(words[0], words[1], words[2:], options)
	case words[1] == "list":
		fmt.Print("ID   |GROUP   |LINK    |SIF POSITION (start-end)  |TYPE\n" +
			"2    |1       |NONE    |32215-36130               |JSON.Generic\n" +
			"3    |1       |NONE    |36130-36210               |JSON.Generic\n" +
			"4    |1       |NONE    |36864-1085440             |FS (Squashfs/*System/amd64)\n")
	case words[2] == "2":
		fmt.Print(`{"data":{"attributes":{"runscript":"#!/bin/sh\nOCI_ENTRYPOINT=''\n"}}}`)
	default:
		os.Stdout.Write(must(os.ReadFile(words[3])))
	}
}

func pull(file, location string) {
	if name, _, exact := strings.Cut(filepath.Base(location), "@"); exact && strings.Contains(name, ":") {
		fatal("Docker references with both a tag and digest are currently not supported")
	}
	config := must(os.ReadFile(filepath.Join(os.Args[1], location[strings.LastIndex(location, ":")+1:])))
	must(0, os.WriteFile(file, config, 0o600))
}

func run(action, image string, program []string, options map[string][]string) {
	var config struct{ Entrypoint, Cmd, Env []string } // WorkingDir is ignored
	must(0, json.Unmarshal(must(os.ReadFile(image)), &config))
	if options["--quiet"] == nil {
		fmt.Fprintln(os.Stderr, "INFO:    gocryptfs not found, will not be able to use gocryptfs")
	}
	if action == "run" {
		if len(program) == 0 {
			program = config.Cmd
		}
		program = append(config.Entrypoint, program...)
	}
	if len(program) == 0 {
		program = []string{"sh", "-c", "set"}
	}
	root := filepath.Join(os.Args[1], "root")
	if _, err := os.Lstat(filepath.Join(root, "bin", program[0])); err != nil && !strings.Contains(program[0], "/") {
		fatal(`"` + program[0] + `": executable file not found in $PATH`)
	}
	_, home, _ := strings.Cut(cmp.Or(cmp.Or(options["--home"]...), ":/home/user"), ":")
	argv := []string{
		"bwrap", "--unshare-pid", "--size", fmt.Sprint(64 << 20), "--tmpfs", "/", "--proc", "/proc", "--dev", "/dev",
		"--dir", "/var/tmp", "--dir", "/home/user", "--chdir", cmp.Or(cmp.Or(options["--pwd"]...), home),
	}
	for _, name := range []string{"/bin", "/app/run.sh", "/app/plain.sh"} {
		argv = append(argv, "--ro-bind", root+name, name)
	}
	if options["--no-init"] != nil {
		argv = append(argv, "--as-pid-1")
	}
	for _, bind := range options["--bind"] {
		argv = append(append(argv, "--bind"), strings.Split(bind, ":")[:2]...)
	}
	for _, mount := range options["--mount"] {
		fields, option := must(csv.NewReader(strings.NewReader(mount)).Read()), "--bind"
		if slices.Contains(fields, "ro") {
			option = "--ro-bind"
		}
		argv = append(argv, option, strings.TrimPrefix(fields[1], "source="), strings.TrimPrefix(fields[2], "destination="))
	}
	for _, variable := range slices.Concat(slices.DeleteFunc(config.Env, isOdd), injected(), []string{"HOME=" + home}) {
		argv = append(append(argv, "--setenv"), strings.SplitN(variable, "=", 2)...)
	}
	fatal(syscall.Exec(must(exec.LookPath("bwrap")), append(argv, program...), nil))
}

// injected are the caller's variables. A shell sets them, and drops all at a name that it doesn't take.
func injected() (all []string) {
	for _, variable := range os.Environ() {
		variable, meant := strings.CutPrefix(variable, "APPTAINERENV_")
		if !meant {
			continue
		}
		if isOdd(variable) {
			return nil
		}
		all = append(all, variable)
	}
	return all
}

func isOdd(variable string) bool { return !regexp.MustCompile(`^[A-Za-z_]\w*=`).MatchString(variable) }

func must[T any](value T, err error) T {
	if err != nil {
		fatal(err)
	}
	return value
}

func fatal(why any) {
	fmt.Fprintln(os.Stderr, "FATAL:  ", why)
	os.Exit(255)
}
