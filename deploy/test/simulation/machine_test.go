package simulation

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/installer"
	"starling/node/executor/work"
)

// machine is an executor's back end. It stages and saves files with the code of the real ones, and knows one program:
//
//	sim TAG DURATION [fail | fail=INDEX | flaky] [needs=GIB] [writes=KIB] [linger] [slow-release] [dead-url | bad-setup | veto=INDEX]
//
// With dead-url or bad-setup, every attempt fails before the start, and asks for a retry; with veto, in an hour.
// With flaky, its first attempt fails at its end, and asks for a retry.
// With linger, it takes lingerTime to stop, and with slow-release its job is RELEASING for as long.
// With APPEND=NAME in its environment, it adds its tag to the file NAME, or NAME and its index, of its working directory.
// With DELETE=NAME, it deletes that file.
// As under the shim, a program outlives the executor's process.
type machine struct {
	*work.Area
	site    *site
	process *process
	name    string
	shared  *despatch.Shared
}

const lingerTime = 10 * time.Second

func newMachine(s *site, p *process, name, dir string, client *despatch.Client) *machine {
	m, common := &machine{site: s, process: p, name: name}, s.config.Shared.Directory
	o := work.Options{Root: dir, Home: true, Stager: transfer.New(transfer.Options{Node: client.Fetch, Directories: transfer.Directories{Shared: common, AsUser: config.Directories(s.config.AsUserStores())}}), Logger: s.f.logger(p)}
	o.Python = work.Python{Abilities: installer.Abilities{Version: "sim", NoUV: "it has none"}, Channels: []string{"conda-forge"}, Space: int64(s.config.Executor.Python.Space)}
	var err error
	if common != "" {
		o.Shared, m.shared = filepath.Join(common, shared.Jobs, name), &despatch.Shared{Directory: common}
		m.shared.Marker, err = shared.Open(common)
		require.NoError(s.f.t, err)
	}
	m.Area, err = work.Open(o)
	require.NoError(s.f.t, err)
	return m
}

func (m *machine) close() {
	m.Close()
	m.Stager.Close()
}

func (m *machine) registration(addr netip.Addr) despatch.Registration {
	var inPlace []string
	if m.shared != nil {
		inPlace = []string{m.shared.Directory}
	}
	r := despatch.Registration{
		Shared: m.shared, InPlace: inPlace, MountsByName: m.site.config.Executor.Slurm.Containers != "",
		Name: m.name, Capacity: despatch.Capacity(m.site.config.Capacity), Checkpoints: true, Images: []string{"sim"}, ConfirmsWalltime: m.name == worker,
		Kinds:   []string{ivoa.KindProcess, ivoa.KindTask, ivoa.KindSimpleData, despatch.KindChecksums, despatch.KindListing, despatch.KindChanges, despatch.KindGangProcess, despatch.KindLive},
		Schemes: []string{despatch.SchemeSent}, MaxWalltimeSeconds: int64(m.site.walltime.Seconds()),
		Fabric: &despatch.Fabric{Network: m.site.name, Address: addr.String()}, Engines: m.site.engines(),
	}
	if m.site.config.LocalUsers.IsSet() {
		r.Kinds = append(r.Kinds, despatch.KindLogin)
	}
	if stores := m.site.config.AsUserStores(); len(stores) > 0 { // as the real executor for logins, it mounts nothing else
		r.Kinds = slices.DeleteFunc(r.Kinds, func(kind string) bool { return kind == despatch.KindLive })
		r.InPlace, r.Live = config.Directories(stores), config.Directories(config.Writable(stores))
	}
	if m.Python.Space > 0 {
		m.Python.Register(&r, nil)
	} else {
		m.Python.Register(&r, errors.New("that is turned off"))
	}
	return r
}

// Run implements executor.Backend.
func (m *machine) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	despatched := time.Now()
	m.site.f.received.LoadOrStore(d.HistoryRef, despatched)
	defer m.site.f.endAttempt(m.site.name, despatched)
	a, err := m.Attempt(d, report)
	if err != nil {
		return despatch.Completion{}, err
	}
	if _, broken := m.site.broken.Load(m.name); broken && !a.State.Run {
		m.site.f.note("%s/%s fails attempt %d of %s", m.site.name, m.name, d.Attempt, d.Session.UUID)
		m.site.f.failAttempt(d.Session.UUID, m.site.name+"/"+m.name)
		return m.failure(errBroken), nil
	}
	defer m.replyToProposals(ctx, report)()
	var releasing time.Duration
	defer func() {
		if time.Sleep(releasing); executor.Preempted(ctx) {
			m.site.f.noteStopOrder(d.HistoryRef)
		}
	}()
	return a.Perform(ctx, func(ctx context.Context, action string, r *despatch.Run) (*despatch.Completion, error) {
		p := &program{machine: m, attempt: a, secrets: r.Secrets, despatched: despatched}
		if err := p.parse(r.Executable); err != nil || len(p.Command) < 3 {
			return work.Failure(executor.CodeUnsupported, false, fmt.Errorf("%s is no simulated program", r.Executable)), nil
		}
		if p.Command[0] == "python3" {
			return p.install(ctx, action)
		}
		if slices.Contains(p.Command, "dead-url") {
			return work.Failure(executor.CodeStaging, true, fmt.Errorf("the input of %s is unreachable", d.Session.UUID)), nil
		}
		if slices.Contains(p.Command, "bad-setup") {
			return new(m.failure(fmt.Errorf("%s can't be set up", d.Session.UUID))), nil
		}
		if slices.Contains(p.Command, "veto="+p.Environment["STARLING_ARRAY_INDEX"]) {
			done := m.failure(errors.New("clouds"))
			done.Failure.VetoSeconds = 3600
			return &done, nil
		}
		done, err := p.run(ctx, action)
		if slices.Contains(p.Command, "slow-release") && a.State.Run { // a program that only waited leaves nothing to clear away
			releasing = lingerTime
		}
		return done, err
	})
}

var errBroken = errors.New("the executor is broken")

func (m *machine) failure(err error) despatch.Completion {
	if m.site.foreign.Load() {
		return executor.Failure(4242, err.Error(), true)
	}
	return executor.Failure(executor.CodeInternal, err.Error(), true)
}

// Probe implements executor.Prober.
func (m *machine) Probe(context.Context) (complete bool, err error) {
	if m.site.foreign.Load() {
		return false, nil
	}
	if _, broken := m.site.broken.Load(m.name); broken {
		return false, errBroken
	}
	return true, nil
}

type program struct {
	Entrypoint  string // of a task's step
	Command     []string
	Environment map[string]string

	*machine
	attempt    *work.Attempt
	secrets    map[string]despatch.Token
	despatched time.Time
}

func (p *program) run(ctx context.Context, action string) (*despatch.Completion, error) {
	a, f := p.attempt, p.site.f
	if p.process.killed.Load() {
		return nil, executor.ErrDetached
	}
	if !p.awaitBatchSystem(ctx, action) {
		return work.Stopped(ctx)
	}
	a.Report.Started(action)
	if !a.State.Started(action) {
		if ctx.Err() != nil {
			return work.Stopped(ctx)
		}
		if err := p.launch(ctx, action); err != nil {
			return work.Failure(executor.CodeInternal, true, err), nil
		}
	}
	found := f.startsWhere(func(s start) bool { return s.attempt == a.Despatch.HistoryRef })
	s := found[len(found)-1]
	a.Announce(action)
	if s.end == "" {
		s.end, s.ended = p.wait(ctx, s)
		if p.process.killed.Load() {
			return nil, executor.ErrDetached
		}
		f.finish(s, s.end, s.ended)
		f.note("%s %s: %s", s, s.end, s.id)
	}
	if _, err := executor.AwaitDirectory(ctx); err != nil { // it may write a checkpoint
		return nil, err
	}
	return p.outcome(ctx, s)
}

// install stands for the installation of a job's requirements, which takes a moment.
func (p *program) install(ctx context.Context, action string) (*despatch.Completion, error) {
	a, began := p.attempt, time.Now()
	if p.process.killed.Load() {
		return nil, executor.ErrDetached
	}
	if !a.State.Started(action) {
		if err := errors.Join(a.Begin(action), p.writeManifest()); err != nil {
			return work.Failure(executor.CodeInternal, true, err), nil
		}
		p.site.f.note("%s/%s installs the requirements of %s", p.site.name, p.name, a.Despatch.Session.UUID)
		p.site.installations.Add(1)
	}
	if a.Report.Started(action); !backoff.Sleep(ctx, 200*time.Millisecond) {
		return work.Stopped(ctx)
	}
	a.Ended = &work.Ended{Start: began, End: time.Now(), ExitCode: new(0)}
	return nil, nil
}

func (p *program) launch(ctx context.Context, action string) error {
	a, d := p.attempt, p.attempt.Despatch
	if err := a.Begin(action); err != nil {
		return err
	}
	s := start{
		tag: p.Command[1], index: p.Environment["STARLING_ARRAY_INDEX"], id: d.Session.UUID, attempt: d.HistoryRef, attemptNumber: d.Attempt,
		site: p.site.name, executor: p.name, user: d.Identification.User.ID, proposal: d.Identification.Proposal.ID,
		cores: int(d.Resources.Cores), booked: d.Resources, queue: d.Queue, machines: d.Machines(), command: p.Command, env: p.Environment, despatched: p.despatched, token: p.secrets["TOKEN"],
		inputs: readTree(filepath.Join(a.Dir.Work(), "input")), checkpoint: readTree(a.CheckpointDir())["state"],
	}
	for _, placed := range a.State.Placed {
		s.inPlace = append(s.inPlace, placed.At)
	}
	workdir := filepath.Join(a.Dir.Work(), d.Tracked)
	for _, m := range a.Mounts.Live() {
		if m.Path == "work" {
			workdir, s.live = filepath.Join(m.Live.Root, m.Live.Path), true
		}
	}
	if d.Tracked != "" || s.live {
		s.workdir = readTree(workdir)
	}
	_, s.unmounted = p.site.unmounted.Load(p.name)
	if d.Gang != nil {
		s.rank = d.Gang.Rank
	}
	s = p.site.f.begin(s)
	p.site.f.note("%s starts: %s, attempt %d, staged for %s, inputs %.200v", s, s.id, d.Attempt, s.began.Sub(s.despatched), s.inputs)
	if !s.unmounted {
		defer p.sendSteps(ctx, s)
	}
	if name := p.Environment["APPEND"]; name != "" {
		if err := writeFile(filepath.Join(workdir, name+s.index), s.workdir[name+s.index]+" "+s.tag); err != nil {
			return err
		}
	}
	if name := p.Environment["DELETE"]; name != "" {
		if err := os.RemoveAll(filepath.Join(workdir, name)); err != nil {
			return err
		}
	}
	for _, word := range p.Command {
		var kib int
		if _, err := fmt.Sscanf(word, "writes=%d", &kib); err != nil {
			continue
		}
		if err := writeFile(filepath.Join(a.Dir.Work(), "output", "image"), strings.Repeat("x", kib<<10-1)); err != nil {
			return err
		}
	}
	return errors.Join(
		writeFile(a.Dir.Join("stdout"), s.result()), writeFile(a.Dir.Join("stderr"), ""),
		writeFile(filepath.Join(a.Dir.Work(), "output", "result"), s.result()),
	)
}

// wait returns how and when the program ends.
func (p *program) wait(ctx context.Context, s start) (end string, at time.Time) {
	if s.unmounted {
		return failed, s.began
	}
	duration, err := time.ParseDuration(p.Command[2])
	if s.isEngine() {
		duration += sendTime
	}
	if slices.Contains(p.Command, "resumes") && s.checkpoint != "" {
		duration = time.Second
	}
	due := s.began.Add(duration)
	select {
	case <-time.After(time.Until(due)):
	case <-ctx.Done():
	}
	switch {
	case time.Now().Before(due):
		return p.stop(ctx), time.Now()
	case slices.Contains(p.Command, "yields") && s.checkpoint == "":
		return yielded, due
	case err != nil || p.lacksMemory() || slices.Contains(p.Command, "fail") || slices.Contains(p.Command, "fail="+s.index) || p.isFlaky(),
		slices.Contains(p.Command, "fail-once") && p.attempt.Despatch.Attempt == 1,
		slices.Contains(p.Command, "fail-twice") && p.attempt.Despatch.Attempt <= 2:
		return failed, due
	}
	return succeeded, due
}

func (p *program) isFlaky() bool {
	return slices.Contains(p.Command, "flaky") && p.attempt.Despatch.Attempt == 1
}

func (p *program) lacksMemory() bool {
	return slices.ContainsFunc(p.Command, func(word string) bool {
		var needs int64
		_, err := fmt.Sscanf(word, "needs=%d", &needs)
		return err == nil && needs > p.attempt.Despatch.Resources.Memory
	})
}

func (p *program) stop(ctx context.Context) (end string) {
	if slices.Contains(p.Command, "linger") && !p.process.killed.Load() {
		time.Sleep(executor.Grace(context.Cause(ctx), lingerTime))
	}
	if executor.Preempted(ctx) {
		return preempted
	}
	return stopped
}

func (p *program) outcome(ctx context.Context, s start) (*despatch.Completion, error) {
	a := p.attempt
	a.Ended = &work.Ended{Start: s.began, End: s.ended}
	switch {
	case s.end == succeeded:
		a.Ended.ExitCode = new(0)
		return nil, nil
	case s.end == failed && !s.unmounted && p.lacksMemory():
		return a.OutOfMemory(), nil
	case s.end == failed:
		a.Ended.ExitCode = new(1)
		return work.Failure(1, p.isFlaky(), errors.New("exit status 1")), nil
	case s.end == yielded:
		a.Ended.ExitCode = new(despatch.ExitRequeue)
		err := writeFile(filepath.Join(a.CheckpointDir(), "state"), s.result())
		return work.Failure(despatch.ExitRequeue, false, errors.Join(err, errors.New("exit status 85"))), nil
	case s.end == lost || ctx.Err() == nil:
		a.Ended = nil
		return work.Failure(executor.CodeLost, true, errors.New("the program is gone")), nil
	case s.end == preempted && a.CheckpointDir() != "", slices.Contains(p.Command, "saves"), slices.Contains(p.Command, "saves-once") && s.checkpoint == "":
		if err := writeFile(filepath.Join(a.CheckpointDir(), "state"), s.result()); err != nil {
			return work.Failure(executor.CodeInternal, true, err), nil
		}
	}
	return work.Stopped(ctx)
}

// writeFile writes a line, or an empty file.
func writeFile(path, line string) error {
	if line != "" {
		line += "\n"
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(line), 0o644))
}

// readTree returns the lines of the files below a directory, by their paths.
func readTree(dir string) map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, _ error) error {
		if content, err := os.ReadFile(filepath.Join(dir, path)); err == nil {
			files[path] = strings.TrimSpace(string(content))
		}
		return nil
	})
	return files
}
