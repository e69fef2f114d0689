package nodes

import (
	"cmp"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/node/config"
)

// serveKeys are the flags of `starling serve` that set one configuration key.
// Their help says what the reference says at length.
var serveKeys = map[string]string{
	"dev": "dev", "name": "name", "http": "http", "url": "url", "data": "data", "executors": "executors",
	"log-level": "log.level", "log-format": "log.format",
	"gossip": "federation.gossip", "gossip-advertise": "federation.gossipAdvertise",
	"raft": "federation.raft", "raft-advertise": "federation.raftAdvertise",
	"bootstrap": "federation.bootstrap", "join": "federation.join",
}

func NewServe(a *cli.App) *cobra.Command {
	var file, capacity string
	var set []string
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run a node",
		Long: `Run a node until Ctrl-C. Configure it with a file (--config), environment variables
(STARLING_…) and flags. Flags override environment variables, and environment variables
override the file. starling config prints all keys.

Without --dev, a node needs a list of trusted token issuers (auth.issuers), and TLS for
its clients (tls.certificate and tls.key, or tls.proxied). In a federation the node also
needs a certificate and gossip keys. If one of these is missing, the node doesn't start.

The node reads keys and certificates again when their files change. On SIGHUP (systemctl
reload) the node also reads the configuration again, and applies the keys policy,
tariff, capacity, log.level, auth.issuers, auth.roles and auth.proposals. If the file has
a mistake, the node applies no change. The log lists any changes that need a restart.`,
		Example: `  starling serve --dev
  starling serve --config /etc/starling.yaml --set offers.holdTime=120s

A federation of two on this machine:

  starling serve --dev --name a --data a --http 127.0.0.1:7733 \
    --gossip 127.0.0.1:7734 --raft 127.0.0.1:7735 --bootstrap
  starling serve --dev --name b --data b --http 127.0.0.1:7743 \
    --gossip 127.0.0.1:7744 --raft 127.0.0.1:7745 --join 127.0.0.1:7734`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			from := settings{keys: serveKeys, file: file, capacity: capacity, set: set, serve: true, measured: new(config.Capacity)}
			load := func() (config.Config, error) { return loadConfig(a, cmd.Flags(), from) }
			c, err := load()
			if err != nil {
				return err
			}
			level := new(slog.LevelVar)
			o := daemon.Options{Config: c, Version: cli.Version(), Log: daemon.NewAdjustableLogger(a.Err, c.Log, level), LogLevel: level}
			if cmp.Or(file, a.Getenv("STARLING_CONFIG")) != "" {
				o.Reload = load
			}
			return daemon.Run(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&file, "config", "", "configuration file (STARLING_CONFIG)")
	f.Bool("dev", false, "development mode: listen on loopback only, and don't require tokens")
	f.String("name", "", "the node's name, a DNS label")
	f.String("http", "", "address to listen on, HOST:PORT (default 127.0.0.1:7733)")
	f.String("url", "", "URL at which clients reach the node")
	f.String("data", "", "directory for all data that must survive a restart of the node (default ./starling-data)")
	f.String("executors", "", "built-in executors: "+strings.Join(daemon.Backends(), ", ")+`; "" for none`)
	f.StringVar(&capacity, "capacity", "", "resources for the built-in executors: cores=8,memory=16,storage=100,gpus=0 (GiB)")
	f.String("log-level", "", "lowest level of message to log: debug, info, warn or error")
	f.String("log-format", "", "format of the log: text or json")
	f.String("gossip", "", "address for gossip with other nodes, HOST:PORT (default: none, so the node is in no federation)")
	f.String("gossip-advertise", "", "the address that other nodes use to gossip with this node, if different from --gossip")
	f.String("raft", "", "address on which this node listens for the replicated log and for requests from other nodes, HOST:PORT")
	f.String("raft-advertise", "", "the address that other nodes use to reach this node's --raft port, if different from --raft")
	f.Bool("bootstrap", false, "start a new federation; ignored if the node already belongs to a federation")
	f.String("join", "", "gossip addresses of nodes to join, separated by commas; needed only once")
	f.StringArrayVar(&set, "set", nil, "KEY=VALUE for any configuration key")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
	_ = cmd.MarkFlagDirname("data")
	return cmd
}
