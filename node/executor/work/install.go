package work

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/executor"
	"starling/node/executor/installer"
)

// A job's requirements are installed by a run of its own before the program's. That run alone can write to the
// environment. The node knows no such action, and hears of it as the start of the program, which it charges.

// Python says how an area installs requirements.
type Python struct {
	// Abilities are those of the machine. Without a Version, nothing can be installed.
	installer.Abilities
	// Index is the URL of a package index, or a directory of wheels; "": the installer's own.
	Index string
	// Channels are conda's that users may name.
	Channels []string
	// Space is how many bytes all environments may take.
	Space int64
}

// Register adds what an executor installs to its registration. whyNot is nil unless it installs nothing.
func (p Python) Register(r *despatch.Registration, whyNot error) {
	if whyNot != nil {
		r.NoRequirements, r.InstallerFault = whyNot.Error(), p.Fault != ""
		return
	}
	r.Kinds, r.NoUV, r.NoConda = append(r.Kinds, despatch.KindRequirements, despatch.KindInstallation), p.NoUV, p.NoConda
	if p.NoUV == "" {
		r.Kinds = append(r.Kinds, despatch.KindUV)
	}
	if p.NoConda == "" {
		r.Kinds = append(r.Kinds, despatch.KindConda)
		for _, channel := range p.Channels {
			r.Kinds = append(r.Kinds, despatch.KindChannel+channel)
		}
	}
}

// largest is how many bytes one environment may take.
func (p Python) largest() int64 { return p.Space / 4 }

const (
	installID = "install"
	// In an attempt's directory: where its environment and its user's own projects are built, and the installer's script.
	buildDir, projectDir, scriptDir = "python", "project", "installer"
	// Where a sandbox has them. Only the installer's has the last three.
	packagesPath = ivoa.OwnDirectory + "/python"
	projectPath  = ivoa.OwnDirectory + "/project"
	scriptPath   = ivoa.OwnDirectory + "/installer"
	previousPath = ivoa.OwnDirectory + "/previous"
	wheelsPath   = ivoa.OwnDirectory + "/wheels"
)

// hasPackages reports whether the present run is a program with requirements.
func (a *Attempt) hasPackages() bool { return a.State.Packages != "" && a.State.Action != installID }

// PackagePrograms goes before the PATH of a program with requirements; "" for any other.
func (a *Attempt) PackagePrograms() string {
	switch {
	case !a.hasPackages():
		return ""
	case a.State.Project != "":
		return packagesPath + "/env/bin:" + projectPath + "/bin:"
	}
	return packagesPath + "/env/bin:"
}

// PackageMounts are the options of bubblewrap that the present run needs for its requirements.
func (a *Attempt) PackageMounts() (options []string) {
	s := a.State
	if s.Packages == "" {
		return nil
	}
	mount := func(option, from, at string) {
		if from != "" {
			options = append(options, option, from, at)
		}
	}
	// Another machine may have built it just now. Before that the directory may be missing, which this machine would remember.
	if a.hasPackages() || s.Previous != "" {
		shared.Refresh(filepath.Dir(s.Packages), "")
	}
	if a.hasPackages() {
		mount("--ro-bind", s.Packages, packagesPath)
		mount("--ro-bind", s.Project, projectPath)
		return options
	}
	mount("--bind", a.Dir.Join(buildDir), packagesPath)
	mount("--bind-try", a.Dir.Join(projectDir), projectPath)
	mount("--ro-bind-try", a.Dir.Join(scriptDir), scriptPath)
	mount("--ro-bind", s.Previous, previousPath)
	mount("--ro-bind", s.Wheels, wheelsPath)
	return options
}

// WarnOfOtherPlatform is called on the machine that runs the program, which on a cluster needn't be like the installer's.
func (a *Attempt) WarnOfOtherPlatform() {
	if !a.hasPackages() || a.State.Platform == "" {
		return
	}
	if here := installer.Platform(); here != "" && here != a.State.Platform {
		a.warn(fmt.Sprintf("the packages were installed on a machine with %s, and the job ran on one with %s; if they fail, tell the site's operators", a.State.Platform, here))
	}
}

// providePackages makes sure that the environment exists which a run requires, if any.
func (a *Attempt) providePackages(ctx context.Context, action despatch.Action, run Run) (*despatch.Completion, error) {
	r, hasRequirements := a.requirementsOf(action.Run)
	switch {
	case !hasRequirements:
		return nil, nil
	case a.State.Run && a.State.Action != installID || len(a.State.Steps) > 0: // an earlier life has come so far
		a.Steps = append(a.Steps, a.State.Steps...)
		return nil, nil
	case a.State.Run: // its installer is running, so it must not wait for another
		if unlock, busy := a.environments.lock(a.installation(r)); busy == nil {
			defer unlock()
		}
		return a.install(ctx, action, r, run)
	case a.Python.Version == "":
		return Failure(executor.CodeUnsupported, true, errors.New("this executor can't install Python packages")), nil
	case slices.ContainsFunc(a.Mounts, func(m Mount) bool { return ivoa.InOwnDirectory("/" + m.Path) }): // packages could leave a link there
		return Failure(executor.CodeUnsupported, false, fmt.Errorf("a job with requirements can't have a volume in %s", ivoa.OwnDirectory)), nil
	}
	if isReady, err := a.reuse(ctx, action.ID, r); isReady || err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	unlock, locked := a.awaitOtherInstallation(ctx, action.ID, r)
	if !locked {
		return Stopped(ctx)
	}
	defer unlock()
	if isReady, err := a.reuse(ctx, action.ID, r); isReady || err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	if failure := a.environments.failureOf(a.installation(r), a.Despatch.Session.PartOf, time.Now()); failure != nil {
		return failure, nil
	}
	return a.install(ctx, action, r, run)
}

// installation is what decides how the attempt's installation ends. A job with few cores must not hold up a larger one.
// The runs of an array differ in their storage alone.
func (a *Attempt) installation(r *requirements) installation {
	size := a.Despatch.Resources
	return installation{r.key, fmt.Sprint(size.Cores, size.Memory, size.GPUs, a.Despatch.WalltimeSeconds)}
}

// reuse gives the attempt the environment that is there, if the installer needn't even look at it. Otherwise it leaves
// in the state which one the installer is to check.
func (a *Attempt) reuse(ctx context.Context, action string, r *requirements) (isReady bool, err error) {
	previous, isChosen := findBuild(r.key, r.submission)
	if r.reinstall && !isChosen {
		previous = ""
	}
	s := a.State
	s.Packages, s.Previous, s.Project = newBuild(r.key, r.submission, time.Now()), previous, projectFor(previous, r.projects)
	s.Projects = r.projects
	if err := a.Keep(); err != nil { // from now on the sweeper leaves them
		return false, err
	}
	if previous == "" || !a.use(ctx, previous) {
		s.Previous = ""
		return false, nil
	}
	manifest := installer.ReadManifest(previous)
	r.Check, r.HasProject = !isChosen && len(manifest.Moving) > 0, s.Project != "" && a.use(ctx, s.Project)
	if r.Check || s.Project != "" && !r.HasProject {
		return false, nil
	}
	s.Packages = previous
	return true, a.takePackages(action, r, manifest)
}

// use reports whether the program would find an environment, and renews that.
func (a *Attempt) use(ctx context.Context, dir string) bool {
	return a.environments.use(dir) && (a.UseInCache == nil || a.UseInCache(ctx, a, filepath.Base(dir)))
}

// takePackages settles on the environment in the state, and tells the user what she should know of it.
func (a *Attempt) takePackages(action string, r *requirements, manifest installer.Manifest) error {
	if a.Despatch.Session.PartOf != "" {
		chooseBuild(r.key, r.submission, a.State.Packages)
	}
	a.State.Previous, a.State.Variables, a.State.Platform = "", manifest.Variables, manifest.Platform
	for _, warning := range manifest.Warnings[:min(len(manifest.Warnings), maxPackageWarnings)] {
		a.reportPackages(action, despatch.PackagesWarning, warning)
	}
	if built, _ := parseBuild(a.State.Packages); manifest.Unpinned && built.submission != r.submission {
		age := text.Duration(max(time.Second, time.Since(built.at).Round(time.Second)))
		a.reportPackages(action, despatch.PackagesReused, "its packages were installed "+age+" ago; --reinstall gets newer versions")
	} else if a.State.Run {
		a.reportPackages(action, despatch.PackagesReady, "its packages are ready")
	}
	return a.Keep()
}

const maxPackageWarnings, maxPackageMessage = 3, 500

func (a *Attempt) reportPackages(action, state, message string) {
	a.Report(despatch.Update{Type: despatch.LogLine, Action: action, Packages: state, Message: text.Line(message, maxPackageMessage)})
}

// awaitOtherInstallation takes the right to build the attempt's environment. It returns false if ctx ends before.
func (a *Attempt) awaitOtherInstallation(ctx context.Context, id string, r *requirements) (unlock func(), locked bool) {
	const remindEvery = 20 * time.Second // the node extends a booking only while it hears of the set-up
	for {
		unlock, busy := a.environments.lock(a.installation(r))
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

// writeOrder prepares the installer's directories.
func (a *Attempt) writeOrder(r *requirements) error {
	order := r.Order
	order.Index, order.Uploads, order.Environment = a.Python.Index, ivoa.RequiredUploads, packagesPath
	if filepath.IsAbs(a.Python.Index) {
		a.State.Wheels, order.Index = a.Python.Index, wheelsPath
	}
	if a.State.Previous != "" {
		const mostPatience = 20
		order.Previous, order.PatienceSeconds = previousPath, min(mostPatience, a.Despatch.WalltimeSeconds/4) // it is the program's time
	}
	a.removeBuilds() // of an earlier life
	err := os.Mkdir(a.Dir.Join(buildDir), 0o755)
	if r.projects != "" {
		order.Project, err = projectPath, errors.Join(err, os.Mkdir(a.Dir.Join(projectDir), 0o755))
	}
	return errors.Join(err, order.Write(a.Dir.Join(scriptDir)))
}

func (a *Attempt) removeBuilds() {
	for _, dir := range []string{buildDir, projectDir, scriptDir} {
		tree.RemoveAll(a.Dir.Join(dir))
	}
}

// install runs the installer, and gives what it has built to the area.
func (a *Attempt) install(ctx context.Context, program despatch.Action, r *requirements, run Run) (*despatch.Completion, error) {
	executable, err := json.Marshal(map[string]any{"kind": ivoa.KindProcess, "command": installer.Command(scriptPath), "environment": r.variables})
	if err == nil && !a.State.Run {
		err = a.writeOrder(r)
	}
	if err != nil {
		return Failure(executor.CodeInternal, true, err), nil
	}
	failure, err := a.runInstaller(ctx, program.ID, &despatch.Run{Executable: executable, Volumes: program.Run.Volumes, Step: 1}, run)
	if err != nil {
		return nil, err
	}
	defer a.removeBuilds()
	if failure == nil {
		failure = a.keepBuilds(ctx, program.ID, r)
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
		a.environments.noteFailure(a.installation(r), a.Despatch.Session.PartOf, *f, time.Now())
	}
	return failure, nil
}

// keepBuilds gives the attempt what the installer has built.
func (a *Attempt) keepBuilds(ctx context.Context, action string, r *requirements) *despatch.Completion {
	a.State.Projects = r.projects // an older release may have begun the attempt
	warnings, err := a.moveBuilds(ctx)
	if errors.Is(err, errTooLarge) {
		return Failure(executor.CodeRequirements, false, err)
	}
	defer a.sweepSoon()
	if err == nil {
		manifest := installer.ReadManifest(a.State.Packages)
		manifest.Warnings = append(warnings, manifest.Warnings...)
		err = a.takePackages(action, r, manifest)
	}
	return Failure(executor.CodeInternal, true, err)
}

var errTooLarge = errors.New("the requirements can't be installed")

// moveBuilds moves what the installer has built into its places, and returns the warnings of a check that has built no
// environment.
func (a *Attempt) moveBuilds(ctx context.Context) (warnings []string, err error) {
	s, result := a.State, installer.ReadManifest(a.Dir.Join(buildDir))
	builds := map[string]string{}
	if result.Reused {
		s.Packages, warnings = cmp.Or(s.Previous, s.Packages), result.Warnings // an earlier life may have come so far
	} else {
		builds[buildDir] = s.Packages
	}
	s.Project = projectFor(s.Packages, s.Projects)
	if s.Project != "" {
		builds[projectDir] = s.Project
	}
	var bytes int64
	for dir := range builds {
		size, _ := measure(ctx, a.Dir.Join(dir), allScratch, nil)
		bytes += size.bytes
	}
	if bytes > a.Python.largest() {
		return nil, fmt.Errorf("%w: they take %s, and this site allows %s", errTooLarge, text.Bytes(float64(bytes)), text.Bytes(float64(a.Python.largest())))
	}
	err = a.Keep() // or the sweeper might take them
	for dir, place := range builds {
		err = cmp.Or(err, a.environments.add(a.Dir.Join(dir), place))
	}
	return warnings, err
}

// explainInstallation turns the failure of the installer's run into the job's.
func (a *Attempt) explainInstallation(f *despatch.Failure) {
	hasExited := a.Ended != nil && a.Ended.ExitCode != nil && f.Code == *a.Ended.ExitCode
	switch {
	case hasExited && (f.Code == installer.StatusRefused || a.UseInCache != nil): // a user could forge the site's fault, which is free
		f.Code = executor.CodeRequirements
	case hasExited && f.Code == installer.StatusUnreachable:
		f.Code, f.Retry = executor.CodeStaging, true
	case hasExited:
		f.Code, f.Retry, f.Message = executor.CodeInternal, true, "the site's installer of Python packages has failed: "+f.Message
	default:
		f.Message += ", while its Python packages were installed"
	}
}

// runInstaller runs the installation, with room for the largest environment.
func (a *Attempt) runInstaller(ctx context.Context, program string, installation *despatch.Run, run Run) (*despatch.Completion, error) {
	report, doing := a.Report, "installing its packages; your later jobs at this site will reuse them"
	if a.State.Previous != "" {
		doing = "checking its packages, and installing what has changed"
	}
	a.Report, a.extraStorage = func(u despatch.Update) {
		u.Action = program
		report(u)
		if u.Type == despatch.ActionStarted {
			a.reportPackages(program, despatch.PackagesInstalling, doing)
		}
	}, a.Python.largest()>>30+1
	defer func() { a.Report, a.extraStorage = report, 0 }()
	failure, err := a.run(ctx, despatch.Action{ID: installID, Kind: despatch.ActionRun, Run: installation}, run)
	if len(a.Steps) > 0 {
		step := &a.Steps[0] // the job's status and usage are its program's
		step.ExitCode, step.MaxRSS, step.Usage = nil, 0, nil
	}
	return failure, err
}

// describePackages adds what the program's environment has to its provenance.
func (a *Attempt) describePackages(p *despatch.Provenance) {
	if !a.hasPackages() || !a.State.Run {
		return
	}
	installer.Describe(p, installer.ReadManifest(a.State.Packages).Packages)
	if a.State.Project != "" {
		installer.Describe(p, installer.ReadManifest(a.State.Project).Packages)
	}
}
