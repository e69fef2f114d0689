//go:build linux

package asuser

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// SettingsFile has the Settings, as lines KEY=VALUE.
const SettingsFile = "/etc/starling/as-user.conf"

// Settings are the site's. No request changes them.
type Settings struct {
	// Directory has the user's copies. It is made if its parent is there.
	Directory string
	// Program is starling, at a path that all machines share.
	Program string
	// Commands is the directory of Slurm's commands, and Config the path of slurm.conf; "": Slurm finds it.
	Commands, Config string
	// Arguments are those that sbatch may be given beside the usual ones.
	Arguments []string
	// Variables are added to the environment of Slurm's commands, each as NAME=VALUE.
	Variables []string
}

// DirectoryOf fills a login into the site's pattern for Settings.Directory.
func DirectoryOf(pattern, login string) string { return strings.ReplaceAll(pattern, "{login}", login) }

// Allows reports whether sbatch may be given an argument.
func (s Settings) Allows(argument string) bool {
	return option.MatchString(argument) || slices.Contains(s.Arguments, argument)
}

// ReadSettings takes only a file that nobody but root can change.
func ReadSettings(path string) (Settings, error) {
	if err := CheckIsRoots(path); err != nil {
		return Settings{}, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return Settings{}, err
	}
	s, err := parseSettings(string(text))
	if err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	return s, nil
}

func parseSettings(text string) (Settings, error) {
	s := Settings{Commands: "/usr/bin"}
	paths := map[string]*string{"directory": &s.Directory, "program": &s.Program, "commands": &s.Commands, "config": &s.Config}
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		key, value, _ := strings.Cut(line, "=")
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value)
		switch {
		case key+value == "" || strings.HasPrefix(key, "#"):
		case paths[key] != nil && filepath.IsAbs(value):
			*paths[key] = filepath.Clean(value)
		case key == "argument" && value != "":
			s.Arguments = append(s.Arguments, value)
		case key == "variable" && strings.Index(value, "=") > 0:
			s.Variables = append(s.Variables, value)
		default:
			return s, fmt.Errorf("line %d: write directory=, program=, commands= or config= with an absolute path, argument=ARGUMENT or variable=NAME=VALUE, without quotes", i+1)
		}
	}
	if s.Program == "" || !strings.Contains(s.Directory, "{login}") {
		return s, errors.New("it needs the lines directory=PATH, with {login} in the path, and program=PATH")
	}
	return s, nil
}

// CheckIsRoots returns an error if anybody but root could change or replace a file, or if not all users can read it.
func CheckIsRoots(path string) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	for at := target; at != "/"; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		if err != nil {
			return err
		}
		isOpen := info.Mode()&0o022 != 0 && (!info.IsDir() || info.Mode()&os.ModeSticky == 0)
		if info.Sys().(*syscall.Stat_t).Uid != 0 || isOpen {
			return fmt.Errorf("only root may change %s; run: chown root %[1]s; chmod go-w %[1]s", at)
		}
		if info.IsDir() && info.Mode()&0o001 == 0 || !info.IsDir() && info.Mode()&0o004 == 0 {
			return fmt.Errorf("all users must be able to read %s; run: chmod a+rX %[1]s", at)
		}
	}
	return nil
}
