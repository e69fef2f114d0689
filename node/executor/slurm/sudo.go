//go:build linux

package slurm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/node/executor/slurm/asuser"
)

// Sudo is the Launcher of the program starling-as-user at a path.
type Sudo string

// Command implements Launcher.
func (helper Sudo) Command(login string) *exec.Cmd {
	return sudo(context.Background(), "--user="+login, "--", string(helper))
}

func sudo(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sudo", append([]string{"--non-interactive"}, args...)...)
	cmd.Dir, cmd.Env = "/", []string{"LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // with a terminal, sudo would put a pipe before the socket
	return cmd
}

// CheckUser implements Launcher.
func (Sudo) CheckUser(login string, uid int) error {
	if uid == os.Getuid() {
		return fmt.Errorf("the login %s is the executor's own, which runs no jobs", login)
	}
	return asuser.CheckUser(login, uid)
}

// Faults implements Launcher.
func (helper Sudo) Faults(ctx context.Context, o Options) (faults []string) {
	for _, err := range slices.Concat([]error{checkOwnAccount(), checkProgram(string(helper)), helper.checkRule(ctx)}, checkSettings(ctx, o)) {
		if err != nil {
			faults = append(faults, err.Error())
		}
	}
	return faults
}

func checkOwnAccount() error {
	me, err := user.Current()
	if os.Getuid() == 0 || err == nil && (me.Username == "starling" || me.Username == "starling-executor") {
		return errors.New("the account that may use sudo must not be root's, the node's or that of other jobs; use the unit starling-slurm")
	}
	return nil
}

func checkProgram(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the program %s is missing", path)
	case err == nil && (!info.Mode().IsRegular() || info.Mode()&0o001 == 0):
		return fmt.Errorf("%s must be a program that all users can run", path)
	}
	return asuser.CheckIsRoots(path)
}

// ruleTimeout allows for rules that come from a directory service.
const ruleTimeout = 10 * time.Second

func (helper Sudo) checkRule(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ruleTimeout)
	defer cancel()
	printed, err := sudo(ctx, "--list").CombinedOutput()
	listed := strings.Join(strings.Fields(string(printed)), " ")
	rule := regexp.MustCompile(`\(([^()]*)\) NOPASSWD: ` + regexp.QuoteMeta(string(helper))).FindStringSubmatch(listed)
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return errors.New("sudo isn't installed")
	case strings.Contains(listed, "no new privileges") || strings.Contains(listed, "effective uid is not 0"):
		return errors.New("sudo can't work in this unit, which has NoNewPrivileges; use the unit starling-slurm")
	case strings.Contains(listed, "syntax error"):
		return errors.New("sudo's rules have a mistake, or a line that ends with CR; visudo -c says where")
	case rule == nil:
		return fmt.Errorf(`sudo has no rule for it; write to /etc/sudoers.d/starling: starling-slurm ALL=(%%starling-users,!root) NOPASSWD: %s ""`, helper)
	case strings.Contains(listed, "requiretty") && !strings.Contains(listed, "!requiretty"), strings.Contains(listed, "log_input") && !strings.Contains(listed, "!log_input"):
		return errors.New("sudo wants a terminal, or logs its input; add to /etc/sudoers.d/starling: Defaults:starling-slurm !requiretty, !log_input")
	}
	for runAs := range strings.SplitSeq(rule[1], ", ") {
		group, isGroup := strings.CutPrefix(runAs, "%")
		if isGroup && exec.CommandContext(ctx, "getent", "group", "--", group).Run() != nil {
			return fmt.Errorf("the group %s of the sudo rule doesn't exist; make it, and add the users' logins to it", group)
		}
		if despatch.IsLogin(runAs) && runAs != "ALL" && exec.CommandContext(ctx, "id", "--", runAs).Run() != nil {
			return fmt.Errorf("the sudo rule names the login %s, which doesn't exist; for a group, write %%%[1]s", runAs)
		}
	}
	return nil
}

// checkSettings compares what the helpers read with what the executor assumes.
func checkSettings(ctx context.Context, o Options) (faults []error) {
	settings, err := asuser.ReadSettings(asuser.SettingsFile)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s is missing; write the lines directory=%s and program=PATH to it, with the path of starling on the cluster's machines", asuser.SettingsFile, o.AsUser.Directory)
	}
	if err != nil {
		return []error{err}
	}
	require := func(holds bool, line string) {
		if !holds {
			faults = append(faults, fmt.Errorf("%s differs from executor.slurm; it needs the line %s", asuser.SettingsFile, line))
		}
	}
	require(settings.Directory == o.AsUser.Directory, "directory="+o.AsUser.Directory)
	require(o.Program == "" || settings.Program == o.Program, "program="+o.Program)
	require(o.Config == "" || settings.Config == o.Config, "config="+o.Config)
	for _, argument := range o.Arguments {
		require(settings.Allows(argument), "argument="+argument)
	}
	if _, err := os.Stat(settings.Commands + "/sbatch"); err != nil {
		faults = append(faults, fmt.Errorf("%s has no sbatch; add the line commands=DIRECTORY to %s", settings.Commands, asuser.SettingsFile))
	}
	above, _, _ := strings.Cut(settings.Directory, "{login}")
	if _, err := os.Stat(filepath.Dir(above)); errors.Is(err, fs.ErrNotExist) {
		faults = append(faults, fmt.Errorf("%s is missing on this machine; mount it, or correct userDirectory", filepath.Dir(above)))
	}
	return append(faults, checkJobsProgram(ctx, settings.Program))
}

// checkJobsProgram also tells the package's small program for users, which has no shim, from the whole one.
func checkJobsProgram(ctx context.Context, path string) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the program %s is missing; copy starling-node there", path)
	}
	if err := checkProgram(path); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ruleTimeout)
	defer cancel()
	said, _ := exec.CommandContext(ctx, path, "shim", "--help").CombinedOutput() // it may be for another architecture
	if strings.Contains(string(said), "needs the program") {
		return fmt.Errorf("%s is only the client; copy starling-node there instead", path)
	}
	return nil
}
