package work

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/executor"
)

// A job's Python requirements are installed by a run of its own before the program's. That run alone can write to the
// environment. The node knows no such action, and hears of it as the start of the program, which it charges.

// Python says how an area installs requirements.
type Python struct {
	// Version is that of the python3 which jobs find; "": nothing can be installed.
	Version string
	// Index is the URL of a package index, or a directory of wheels; "": the installer's own.
	Index string
	// Space is how many bytes all environments may take.
	Space int64
}

// largest is how many bytes one environment may take.
func (p Python) largest() int64 { return p.Space / 4 }

//go:embed install.py
var installScript string

// CheckPython is the command that prints Python.Version, or fails with the reason why nothing can be installed.
func CheckPython() []string { return []string{"python3", "-I", "-c", installScript} }

const (
	installID = "install"
	// buildDir, in an attempt's directory, is where its environment is built.
	buildDir = "python"
	// packagesPath is where a sandbox has an environment, and wheelsPath the site's wheels while that is built.
	packagesPath = ivoa.OwnDirectory + "/python"
	wheelsPath   = ivoa.OwnDirectory + "/wheels"
	// The script's exit statuses if the installer has refused the requirements, and if a server didn't answer.
	exDataErr  = 65
	exTempFail = 75
)

// VirtualEnv is the environment of a program with requirements, as its sandbox has it; "" for any other.
func (a *Attempt) VirtualEnv() string {
	if a.State.Packages == "" || a.State.Action == installID {
		return ""
	}
	return packagesPath + "/env"
}

// PackageMounts are the options of bubblewrap that the present run needs for its requirements.
func (a *Attempt) PackageMounts() []string {
	switch {
	case a.State.Packages == "":
		return nil
	case a.State.Action != installID:
		shared.Refresh(filepath.Dir(a.State.Packages), "") // another machine may have built it just now
		return []string{"--ro-bind", a.State.Packages, packagesPath}
	case a.State.Wheels != "":
		return []string{"--bind", a.Dir.Join(buildDir), packagesPath, "--ro-bind", a.State.Wheels, wheelsPath}
	}
	return []string{"--bind", a.Dir.Join(buildDir), packagesPath}
}

// providePackages makes sure that the environment exists which a run requires, if any.
func (a *Attempt) providePackages(ctx context.Context, action despatch.Action, run Run) (*despatch.Completion, error) {
	var program struct {
		Requirements string `json:"requirements"`
	}
	if json.Unmarshal(action.Run.Executable, &program) != nil || program.Requirements == "" {
		return nil, nil // the backend reports an executable that it can't read
	}
	switch {
	case a.State.Run && a.State.Action != installID || len(a.State.Steps) > 0: // an earlier life has come so far
		a.Steps = append(a.Steps, a.State.Steps...)
		return nil, nil
	case a.State.Run: // its installer is running, so it must not wait for another
		if unlock, busy := a.environments.lock(a.installation()); busy == nil {
			defer unlock()
		}
		return a.install(ctx, action, program.Requirements, run)
	case a.Python.Version == "":
		return Failure(executor.CodeUnsupported, true, errors.New("this executor can't install Python packages")), nil
	case slices.ContainsFunc(a.Mounts, func(m Mount) bool { return ivoa.InOwnDirectory("/" + m.Path) }): // packages could leave a link there
		return Failure(executor.CodeUnsupported, false, fmt.Errorf("a job with requirements can't have a volume in %s", ivoa.OwnDirectory)), nil
	}
	a.State.Packages = a.environmentFor(program.Requirements)
	if err := a.Keep(); err != nil { // from now on the sweeper leaves it
		return Failure(executor.CodeInternal, true, err), nil
	}
	if a.environments.use(a.State.Packages) {
		return nil, nil
	}
	unlock, locked := a.awaitOtherInstallation(ctx, action.ID)
	if !locked {
		return Stopped(ctx)
	}
	defer unlock()
	if a.environments.use(a.State.Packages) {
		return nil, nil
	}
	if failure := a.environments.failureOf(a.installation(), a.Despatch.Session.PartOf, time.Now()); failure != nil {
		return failure, nil
	}
	return a.install(ctx, action, program.Requirements, run)
}

// installation is what decides how the attempt's installation ends. A job with few cores must not hold up a larger one.
// The runs of an array differ in their storage alone.
func (a *Attempt) installation() installation {
	r := a.Despatch.Resources
	return installation{a.State.Packages, fmt.Sprint(r.Cores, r.Memory, r.GPUs, a.Despatch.WalltimeSeconds)}
}

// environmentFor returns the directory of an environment. It lies beside the attempt's, since it is moved there.
func (a *Attempt) environmentFor(requirements string) string {
	owner := cmp.Or(a.Despatch.Identification.User.ID, a.Despatch.Session.UUID)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", owner, a.Python.Version, a.Python.Index, requirements))
	return filepath.Join(filepath.Dir(string(a.Dir)), environmentsDir, fmt.Sprintf("%x", sum))
}

// awaitOtherInstallation takes the right to build the attempt's environment. It returns false if ctx ends before.
func (a *Attempt) awaitOtherInstallation(ctx context.Context, id string) (unlock func(), locked bool) {
	const remindEvery = 20 * time.Second // the node extends a booking only while it hears of the set-up
	for {
		unlock, busy := a.environments.lock(a.installation())
		if busy == nil {
			return unlock, true
		}
		a.reportSetUp(id, "another of your jobs is installing the same Python packages")
		began := time.Now()
		select {
		case <-busy:
		case <-time.After(remindEvery):
		case <-ctx.Done():
		}
		a.State.WaitedSeconds += time.Since(began).Seconds()
		if ctx.Err() != nil {
			return nil, false
		}
	}
}

// reportSetUp says why a program hasn't started yet. On a batch system it has yet to wait for its machine.
func (a *Attempt) reportSetUp(id, reason string) {
	if a.Elsewhere {
		a.Report.Waiting(id, reason, time.Time{})
		return
	}
	a.Report.Progress(id, 0, reason)
}

// install builds the environment, and gives it to the area.
func (a *Attempt) install(ctx context.Context, program despatch.Action, requirements string, run Run) (*despatch.Completion, error) {
	command := append(CheckPython(), packagesPath, a.Python.Index)
	if filepath.IsAbs(a.Python.Index) {
		a.State.Wheels, command[len(command)-1] = a.Python.Index, wheelsPath
	}
	executable, err := json.Marshal(map[string]any{"kind": ivoa.KindProcess, "command": command})
	if err == nil && !a.State.Run {
		err = errors.Join(os.MkdirAll(a.Dir.Join(buildDir), 0o755), os.WriteFile(a.Dir.Join(buildDir, "requirements.txt"), []byte(requirements), 0o644))
	}
	if err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	failure, err := a.runInstaller(ctx, program.ID, &despatch.Run{Executable: executable, Volumes: program.Run.Volumes, Step: 1}, run)
	if err != nil {
		return nil, err
	}
	defer tree.RemoveAll(a.Dir.Join(buildDir))
	if failure == nil {
		failure = a.keepBuild(ctx)
	} else if failure.Outcome == despatch.Failed && failure.Failure != nil {
		a.explainInstallation(failure.Failure)
	}
	if failure == nil || failure.Outcome != despatch.Failed || failure.Failure == nil {
		return failure, nil
	}
	f := failure.Failure
	f.Unstarted = true
	hadAllItsTime := f.Code == despatch.CodeWalltime && a.Ended != nil && a.Ended.End.Sub(a.Ended.Start).Seconds() >= a.Despatch.WalltimeSeconds
	if f.Code == executor.CodeRequirements || f.IsOutOfMemory() || hadAllItsTime { // any other may be this run's own
		a.environments.noteFailure(a.installation(), a.Despatch.Session.PartOf, *f, time.Now())
	}
	return failure, nil
}

// keepBuild moves the new environment into its place.
func (a *Attempt) keepBuild(ctx context.Context) *despatch.Completion {
	if size, _ := measure(ctx, a.Dir.Join(buildDir), allScratch, nil); size.bytes > a.Python.largest() {
		return Failure(executor.CodeRequirements, false,
			fmt.Errorf("the requirements can't be installed: they take %s, and this site allows %s", text.Bytes(float64(size.bytes)), text.Bytes(float64(a.Python.largest()))))
	}
	defer a.sweepSoon()
	return Failure(executor.CodeInternal, true, a.environments.add(a.Dir.Join(buildDir), a.State.Packages))
}

// explainInstallation turns the failure of the installer's run into the job's.
func (a *Attempt) explainInstallation(f *despatch.Failure) {
	hasExited := a.Ended != nil && a.Ended.ExitCode != nil && f.Code == *a.Ended.ExitCode
	switch {
	case hasExited && f.Code == exDataErr:
		f.Code = executor.CodeRequirements
	case hasExited && f.Code == exTempFail:
		f.Code, f.Retry = executor.CodeStaging, true
	case hasExited:
		f.Code, f.Retry, f.Message = executor.CodeInternal, true, "the site's installer of Python packages has failed: "+f.Message
	default:
		f.Message += ", while its Python packages were installed"
	}
}

// runInstaller runs the installation, with room for the largest environment.
func (a *Attempt) runInstaller(ctx context.Context, program string, installer *despatch.Run, run Run) (*despatch.Completion, error) {
	report := a.Report
	a.Report, a.extraStorage = func(u despatch.Update) {
		u.Action = program
		report(u)
		if u.Type == despatch.ActionStarted {
			report(despatch.Update{Type: despatch.LogLine, Action: program, Message: "installing the Python packages; your later jobs here will reuse them"})
		}
	}, a.Python.largest()>>30+1
	defer func() { a.Report, a.extraStorage = report, 0 }()
	failure, err := a.run(ctx, despatch.Action{ID: installID, Kind: despatch.ActionRun, Run: installer}, run)
	if len(a.Steps) > 0 {
		step := &a.Steps[0] // the job's status and usage are its program's
		step.ExitCode, step.MaxRSS, step.Usage = nil, 0, nil
	}
	return failure, err
}

// installedPackages lists what the program's environment has. The file is the work of the packages themselves.
func (a *Attempt) installedPackages() (packages []string) {
	if a.VirtualEnv() == "" || !a.State.Run {
		return nil
	}
	file := filepath.Join(a.State.Packages, "packages.txt")
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > ivoa.MaxRequirementsBytes {
		return nil
	}
	list, _ := os.ReadFile(file)
	for _, line := range strings.Fields(string(list)) {
		if despatch.IsPackage(line) && len(packages) < despatch.MaxPackages {
			packages = append(packages, line)
		}
	}
	return packages
}
