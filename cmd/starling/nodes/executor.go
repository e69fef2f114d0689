package nodes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/node/config"
	"starling/node/executor"
)

// executorKeys are the flags of `starling executor` that set one configuration
// key.
var executorKeys = map[string]string{"log-level": "log.level", "log-format": "log.format"}

// remote is what the flags of `starling executor` say, beside the configuration.
type remote struct {
	backend, name, data    string
	file, capacity         string
	set, kinds, windowText []string
	windows                []despatch.Window
	lease                  time.Duration
	finish, connectors     bool
}

func NewExecutor(a *cli.App) *cobra.Command {
	var r remote
	cmd := &cobra.Command{
		Use:   "executor --backend " + strings.Join(daemon.Backends(), "|"),
		Short: "Run a node's jobs on this machine",
		Long: `Fetch jobs from the node given by --node, and run them on this machine until Ctrl-C. The executor asks the node
for work. The node never connects to the executor, so this machine can be behind a
firewall. The executor needs a token with the role executor, from --token-file or
STARLING_TOKEN. The executor reads the token file again when the node no longer accepts
the token.

The executor renews its own tokens in any of these cases:
  - the token file holds a key from starling keygen executor
  - the token file holds a client of the site's issuer, as JSON: {"issuer":
    "URL", "client_id": "ID", "client_secret": "SECRET"}, optionally with "scope"
  - the executor's user has logged in with starling login

Files and reports are kept in the --data directory until the node has received them.
After a stop or a crash, start the executor again, and the executor resumes its work.
Programs and containers keep running in the meantime. With --finish, the executor waits
for the running jobs to end before stopping. To stop the executor at once, press Ctrl-C
again at least a second later.

The keys executor.*, shared.*, outbound.*, capacity.*, engines, notebooks.path, log.*
and tracing.* of a node's configuration also apply to an executor. starling config
prints these keys. If the executor's configuration doesn't set sessions.grace, the
node's value applies.`,
		Example: `  starling token --user lab-7 --roles executor --data ./starling-data > token
  chmod 600 token
  starling executor --node https://broker.example.org --token-file token \
      --backend process --capacity cores=16,memory=64,storage=500
  starling executor --backend simulator --name night \
      --window 2026-12-01T18:00:00Z/PT12H --window 2026-12-02T18:00:00Z/PT12H`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if a.Token != "" {
				return cli.Usage("--token: everybody on this machine can read a command line; use --token-file or STARLING_TOKEN")
			}
			c, err := executorConfig(a, cmd, &r)
			if err != nil {
				return err
			}
			return work(a, cmd.Context(), r, c, daemon.NewLogger(a.Err, c.Log))
		},
	}
	f := cmd.Flags()
	f.StringVar(&r.backend, "backend", "", "how jobs are run: "+strings.Join(daemon.Backends(), ", "))
	f.StringVar(&r.name, "name", "", "name of the executor; each of a user's executors needs a different name (default HOST-BACKEND)")
	f.StringVar(&r.capacity, "capacity", "", "resources for jobs: cores=8,memory=16,storage=100,gpus=0 (GiB; default: the whole machine, or all that a batch system has)")
	f.StringSliceVar(&r.kinds, "kinds", nil, "run only these kinds of executables: docker-container (default: all that the backend can run)")
	f.StringArrayVar(&r.windowText, "window", nil, "a period in which the executor accepts work, START/END or START/DURATION; repeat the flag to give more than one (default: always)")
	f.DurationVar(&r.lease, "lease", 0, "how long the executor may be cut off from the node before the executor's jobs count as lost (default: the node's choice)")
	f.StringVar(&r.data, "data", "./starling-executor", "directory for the files of jobs, and for unsent reports")
	f.BoolVar(&r.finish, "finish", false, "finish the running jobs before stopping")
	f.BoolVar(&r.connectors, "connectors", false, "let users connect to ports of containers on this machine; the node must be able to reach those ports, and the node's configuration must allow such connections (connect.networks)")
	f.StringVar(&r.file, "config", "", "configuration file (STARLING_CONFIG)")
	f.StringArrayVar(&r.set, "set", nil, "KEY=VALUE for any configuration key, such as executor.process.bubblewrap=always")
	f.String("log-level", "", "lowest level of message to log: debug, info, warn or error")
	f.String("log-format", "", "format of the log: text or json")
	_ = cmd.MarkFlagRequired("backend")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
	_ = cmd.MarkFlagDirname("data")
	return cmd
}

// executorConfig reads the flags and the configuration: all that can be wrong
// before the work begins.
func executorConfig(a *cli.App, cmd *cobra.Command, r *remote) (config.Config, error) {
	var none config.Config
	for _, text := range r.windowText {
		w, err := ivoa.ParseInterval(text)
		if err != nil || !w.Start.Before(w.End) {
			return none, cli.Usage("--window: %q is not an interval; write it as 2026-12-01T18:00:00Z/PT12H", text)
		}
		r.windows = append(r.windows, despatch.Window{Start: w.Start.UTC(), End: w.End.UTC()})
	}
	if !slices.Contains(daemon.Backends(), r.backend) {
		return none, cli.Usage("%q is not a backend; choose %s", r.backend, strings.Join(daemon.Backends(), ", "))
	}
	if r.lease < 0 || r.lease > 0 && r.lease < time.Second {
		return none, cli.Usage("--lease: %s is too short; it must be 1s or more", r.lease)
	}
	c, err := loadConfig(a, cmd.Flags(), settings{keys: executorKeys, executor: true, file: r.file, capacity: r.capacity, set: r.set, data: r.data, others: daemon.Elsewhere(r.backend)})
	if err != nil {
		return none, err
	}
	c.Executor.Docker.Connectors = c.Executor.Docker.Connectors && r.connectors
	if r.name == "" {
		host, err := os.Hostname()
		if err != nil {
			return none, fmt.Errorf("find the host's name: %w", err)
		}
		label, _, _ := strings.Cut(host, ".")
		r.name = label + "-" + r.backend
	}
	return c, nil
}

// work runs an executor until ctx ends, and leaves or finishes its work then.
func work(a *cli.App, ctx context.Context, r remote, c config.Config, log *slog.Logger) (err error) {
	client, err := despatchClient(a, log)
	if err != nil {
		return err
	}
	defer client.HTTP.CloseIdleConnections()
	unlock, err := lockDirectory(c.Data)
	if err != nil {
		return err
	}
	defer unlock()
	stopServing, err := daemon.ServeShared(c, log)
	if err != nil {
		return err
	}
	defer stopServing()
	if !daemon.AwaitShared(ctx, c, log) {
		return nil
	}
	backend, err := daemon.NewBackend(r.backend, c, client, log)
	if err != nil {
		return fmt.Errorf("make executor %s: %w", r.name, err)
	}
	defer func() { err = errors.Join(err, backend.Close()) }()
	registration := backend.Registration
	if err := narrow(&registration, r.kinds); err != nil {
		return err
	}
	registration.Name, registration.Windows = r.name, r.windows
	registration.LeaseSeconds = int(r.lease.Seconds())
	if registration.Instance, err = executor.Instance(c.Data); err != nil {
		return fmt.Errorf("tell this executor apart from others: %w", err)
	}
	spans, err := daemon.OpenSpans(c.Tracing, daemon.Spans{Service: "starling-executor", Instance: r.name, Version: cli.Version(), Proxy: c.Outbound.Route(), Log: log})
	if err != nil {
		return err
	}
	defer spans.Close()
	e, err := executor.New(executor.Options{
		Client: client, Registration: registration, Backend: backend.Works, SendFiles: true, SignsOff: true,
		Spool: filepath.Join(c.Data, daemon.SpoolDir), Pollers: remotePollers, Logger: log, Tracer: spans.Tracer(),
	})
	if err != nil {
		return err
	}
	log.Info("the executor begins", "node", client.Base, "name", r.name, "backend", r.backend, "data", c.Data,
		"cores", registration.Capacity.Cores, "memory", registration.Capacity.Memory, "storage", registration.Capacity.Storage, "gpus", registration.Capacity.GPUs)
	working, leave := context.WithCancel(context.WithoutCancel(ctx))
	defer leave()
	defer context.AfterFunc(ctx, func() { stopping(e, r.finish, log, leave) })()
	return e.Run(working)
}

// remotePollers is how many requests for work an executor holds open from afar:
// one waits while the other takes up what came.
const remotePollers = 2

// stopping ends an executor: at once, leaving its work to the next one, or when
// it is done.
func stopping(e *executor.Executor, finish bool, log *slog.Logger, leave func()) {
	if finish {
		log.Info("no more work is taken; the executor stops when its work is done, or at once after another signal", "running", e.Running())
		e.Finish()
		return
	}
	log.Info("the executor stops; running programs continue, and the next start finds them", "running", e.Running())
	leave()
}

// narrow applies --kinds. Engines stand for the kind of workflows, which the node adds itself.
func narrow(r *despatch.Registration, asked []string) error {
	all := r.Kinds
	if len(r.Engines) > 0 {
		all = append(slices.Clone(all), ivoa.KindWorkflow)
	}
	kinds, err := chosen(all, asked)
	if !slices.Contains(kinds, ivoa.KindWorkflow) {
		r.Engines = nil
	}
	r.Kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == ivoa.KindWorkflow && len(kinds) > 1 })
	return err
}

// chosen picks those kinds that were asked for, by their whole or short names.
func chosen(all, asked []string) ([]string, error) {
	if len(asked) == 0 {
		return all, nil
	}
	var kinds, short []string
	for _, kind := range all {
		short = append(short, ivoa.ShortKind(kind))
	}
next:
	for _, ask := range asked {
		for i, kind := range all {
			if ask == kind || ask == short[i] {
				kinds = append(kinds, kind)
				continue next
			}
		}
		return nil, cli.Usage("--kinds: this backend doesn't run %q; it runs %s", ask, strings.Join(short, ", "))
	}
	return kinds, nil
}
