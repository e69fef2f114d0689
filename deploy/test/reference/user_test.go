package reference

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// long is more than a token lasts with the leeway for clocks, and more than a node's servers allow a small request.
const long = 130 * time.Second

// maxLogins spreads the users' first commands, which are for two cores. A login takes the issuer's interval of 5 s.
const maxLogins = 8

// prelude comes before all that a user types. Her jobs go to $SITE, in $IMAGE if that is set.
const prelude = `starling() {
	case $1 in run|exec|offers) verb=$1; shift; set -- $verb ${SITE:+--site=$SITE} ${IMAGE:+--image=$IMAGE} "$@" ;; esac
	command starling "$@"
}
submit() { starling run --detach "$@"; }
# LATER is a start with room for the other rows' jobs, which may fill Slurm with limits of an hour.
LATER=now+1h/P7D
fail() { echo "FAULT: $*" >&2; exit 1; }
# Other users run their rows at the same time, so any submission may warn of an open offer of theirs.
unwarned() { sed "s/! another user's open offer holds [^!]* that offer is accepted //"; }
# says PATTERN COMMAND... wants a command to print something, whatever its status and however its lines are broken.
says() { pattern=$1; shift; said=$("$@" 2>&1 | tr -s ' \n' '  ' | unwarned) || { echo "$said" >&2; false; }; echo "$said" | grep -Eq -- "$pattern" || fail "no '$pattern' from $*: $said"; }
refused() { pattern=$1; shift; if said=$("$@" 2>&1); then fail "$* has succeeded: $said"; fi; says "$pattern" echo "$said"; }
# await repeats a command for three minutes, beyond the $SLEEPS seconds of the job.
await() { deadline=$(($(date +%s) + ${SLEEPS:-0} + 180)); until ("$@") >/dev/null 2>&1; do [ $(date +%s) -lt $deadline ] || { "$@"; return; }; sleep 1; done; }
phase() { says "\"phase\": ?\"$2\"" starling jobs -o json $1; }
logs() { starling logs $1 2>/dev/null; }
prints() { await says "$2" logs $1; }
# token is what a program of her own would get from the issuer.
token() { starling whoami >/dev/null; sed -n 's/.*"access_token": *"\([^"]*\)".*/\1/p' ~/.config/starling/logins/*.json; }
# home turns the output of whoami into a pattern for that user's home in the shared directory.
home() { echo $SHARED/home/*$(sed -n 's/^user  *\([a-z0-9-]*\).*/\1/p')*; }
# as USER ARGUMENTS... is a command of the colleague, or of a site's operator, who has its name. They ask their own nodes.
as() { env -u STARLING_NODE HOME=$HOME/../$1 starling "${@:2}"; }
`

// user has logged in, and has a shell in a directory of her own.
type user struct {
	home, dir string
	env       []string
	machine   []string // the command that leads to it; none: this one
	running   context.Context
}

// logIn runs `starling login`, and confirms on the issuer's page.
func (f *federation) logIn(t *testing.T, name string, at *site, groups ...string) *user {
	f.logins <- struct{}{}
	defer func() { <-f.logins }()
	u := &user{home: filepath.Join(f.dir, "homes", name), running: f.running}
	u.dir, u.env = filepath.Join(u.home, "work"), f.environment(u.home)
	require.NoError(t, os.MkdirAll(u.dir, 0o700))
	login := &launch.Process{Program: f.program, Arguments: []string{"login", "--node", at.url}, Env: u.env, Log: u.home + "." + at.name + ".log"}
	require.NoError(t, login.Start())
	defer login.Kill()
	code := regexp.MustCompile(`enter +(\S+)\n`)
	eventually(t, "a code", func() bool { return code.MatchString(login.Said()) || !login.Alive() })
	require.Regexp(t, code, login.Said())
	f.confirm(t, code.FindStringSubmatch(login.Said())[1], name, groups)
	eventually(t, "the login", func() bool { return !login.Alive() })
	require.Zero(t, login.Status(), login.Said())
	return u
}

func (f *federation) confirm(t *testing.T, code, name string, groups []string) {
	if f.keycloak != nil {
		_, known := f.accounts.LoadOrStore(fmt.Sprint(name, groups), true)
		if !known {
			f.keycloak.AddUser(t, name, groups...)
		}
		f.keycloak.Confirm(t, code, name)
		return
	}
	answer, err := f.https.PostForm(f.issuer+"/device", url.Values{
		"user_code": {code}, "user": {name}, "groups": {strings.Join(groups, " ")}, "answer": {"yes"},
	})
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.Equal(t, http.StatusOK, answer.StatusCode)
}

// astronomer returns a new member of the proposal P-7. She asks the next node for jobs that run at a site.
func (f *federation) astronomer(t *testing.T, at *site) *user {
	name := regexp.MustCompile(`[^a-z0-9]+`).ReplaceAllString(strings.ToLower(strings.SplitN(t.Name(), "/", 3)[2]), "-")
	asked := f.sites[(slices.Index(f.sites, at)+1)%len(f.sites)]
	u := f.logIn(t, name, asked, "proposals/P-7")
	python, err := filepath.Abs(filepath.Join(root, "api/python"))
	require.NoError(t, err)
	u.env = append(u.env, "SITE="+at.name, "BACKEND="+at.backend, "ASKED="+asked.name, "STARLING_NODE="+asked.url, fmt.Sprint("LONG=", long.Seconds()),
		"SLURM_CONF="+f.slurm.Config, "JOB_USER="+cmp.Or(at.login, "nobody"), "DELEGATION="+f.delegation, "PYTHONPATH="+python, "PYTHONDONTWRITEBYTECODE=1")
	if f.isOnVolume(at) { // some rows look into $SHARED
		u.machine = f.clients["observer"].Command("env", "--chdir="+u.dir)
	}
	if at.backend == "docker" {
		u.env = append(u.env, "IMAGE="+f.image)
	}
	return u
}

// try has her shell run a script.
func (u *user) try(t *testing.T, script string) (printed string, status int) {
	ctx, cancel := context.WithTimeout(u.running, timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "env", slices.Concat(u.machine, []string{"bash", "-c", prelude + script})...)
	shell.Dir, shell.Env, shell.WaitDelay = u.dir, u.env, time.Second
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	output, _ := shell.CombinedOutput()
	return tail(string(output), 6000), shell.ProcessState.ExitCode()
}

// do runs a script all of whose commands must succeed.
func (u *user) do(t *testing.T, script string) string {
	t.Helper()
	printed, status := u.try(t, `set -eo pipefail; trap 'echo "FAULT: status $? of $BASH_COMMAND" >&2' ERR`+"\n"+script)
	require.Zero(t, status, printed)
	return printed
}
