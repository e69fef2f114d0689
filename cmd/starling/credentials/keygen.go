package credentials

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/certificate"
	"starling/federation/identity"
)

// NewKeygen returns the commands that make what the nodes of a federation know
// each other by. They never overwrite anything.
func NewKeygen(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keygen",
		Short: "Make the certificates and gossip keys of a federation",
		Long: `Make the certificates and keys by which the nodes of a federation recognise each other.
A certificate authority (CA) signs the certificate of each node. Make the CA once, and
keep the CA's key away from the nodes. All nodes share the gossip keys, which encrypt
the status messages (gossip) between nodes.

Nodes on one machine that run with --dev need no certificates or keys. Existing files are
never overwritten.`,
		Example: `  starling keygen ca --name srcnet --out ca      once, where it is safe
  starling keygen node jodrell --ca ca           for each node
  starling keygen gossip                         once, for all of them
  starling keygen executor lab-7                 for an executor without a token`,
	}
	cmd.AddCommand(newKeygenCA(a), newKeygenNode(a), newKeygenGossip(a), newKeygenExecutor(a))
	return cmd
}

// The names of a CA's files in its directory.
const (
	caFile    = "ca.pem"
	caKeyFile = "ca.key"
)

const perDay = 24 * time.Hour

func newKeygenCA(a *cli.App) *cobra.Command {
	var out, name string
	var days int
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Make the certificate authority (CA) of a federation",
		Long: `Make the certificate authority (CA) of a federation: a certificate and a key. Every
node needs the certificate. No node needs the key. Anybody who has the key can add
nodes, so keep the key on a machine where no node runs.`,
		Example: `  starling keygen ca --name srcnet --out ca`,
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			authority, err := certificate.NewAuthority(name, a.Now(), time.Duration(days)*perDay)
			if err != nil {
				return cli.Usage("--name: %v", err)
			}
			pair, err := authority.Pair()
			if err != nil {
				return err
			}
			return writeKeys(a, out, authority.Expires(),
				keyFile{Path: caFile, content: pair.Certificate, Key: "federation.ca", Holds: "the CA's certificate, for every node"},
				keyFile{Path: caKeyFile, content: pair.Key, Secret: true, Holds: "the CA's key, for no node: `starling keygen node` needs it"})
		},
	}
	f := cmd.Flags()
	f.StringVar(&out, "out", ".", "output directory; it is created if necessary")
	f.StringVar(&name, "name", "starling", "name of the federation, for display")
	f.IntVar(&days, "days", int(certificate.AuthorityLifetime/perDay), "how many days the certificate is valid")
	_ = cmd.MarkFlagDirname("out")
	return cmd
}

func newKeygenNode(a *cli.App) *cobra.Command {
	var ca, out string
	var days int
	cmd := &cobra.Command{
		Use:   "node NAME",
		Short: "Make the certificate of a node",
		Long: `Make the certificate and the key of a node. Before the certificate expires, make a new
certificate in another directory, and replace the node's certificate file and key file
with the new files. The node reloads the files without a restart. By default the
certificate lasts five years, or until the CA expires if that is sooner.`,
		Example: `  starling keygen node jodrell --ca ca --out jodrell`,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("the name of the node is missing")
			}
			name := args[0]
			if err := identity.NodeName(name).Validate(); err != nil {
				return cli.Usage("%v", err)
			}
			if err := checkDays(days); err != nil {
				return err
			}
			authority, err := certificate.LoadAuthority(filepath.Join(ca, caFile), filepath.Join(ca, caKeyFile))
			if err != nil {
				return fmt.Errorf("%w\n--ca must be the directory that `starling keygen ca` wrote to", err)
			}
			now := a.Now()
			lifetime := authority.DefaultLifetime(now)
			if cmd.Flags().Changed("days") {
				lifetime = time.Duration(days) * perDay
			}
			pair, err := authority.Issue(name, now, lifetime)
			if err != nil {
				return err
			}
			return writeKeys(a, out, now.Add(lifetime),
				keyFile{Path: name + ".pem", content: pair.Certificate, Key: "federation.certificate", Holds: "the certificate of " + name},
				keyFile{Path: name + ".key", content: pair.Key, Key: "federation.key", Secret: true, Holds: "the key of " + name + ", for no other machine"})
		},
	}
	f := cmd.Flags()
	f.StringVar(&ca, "ca", ".", "directory that contains the CA and its key")
	f.StringVar(&out, "out", ".", "output directory; it is created if necessary")
	f.IntVar(&days, "days", int(certificate.NodeLifetime/perDay), "how many days the certificate is valid")
	_ = cmd.MarkFlagDirname("ca")
	_ = cmd.MarkFlagDirname("out")
	return cmd
}

func newKeygenGossip(a *cli.App) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "gossip",
		Short: "Make a key that encrypts the gossip between nodes",
		Long: `Make a file with a key that encrypts the gossip between nodes. All nodes of a
federation use the same file. Only nodes that have the key can take part in the gossip.`,
		Example: `  starling keygen gossip --out gossip.keys`,
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return writeKeys(a, filepath.Dir(out), time.Time{},
				keyFile{Path: filepath.Base(out), content: certificate.NewGossipKeys(), Key: "federation.gossipKeys", Secret: true, Holds: "the key of gossip, for every node"})
		},
	}
	cmd.Flags().StringVar(&out, "out", "gossip.keys", "output file")
	_ = cmd.MarkFlagFilename("out")
	return cmd
}

// checkDays wants a lifetime that isn't a slip: at most thirty years.
func checkDays(days int) error {
	if days < 1 || days > 10957 {
		return cli.Usage("--days: want 1 to 10957, not %d", days)
	}
	return nil
}

// keyFile is one that was made, and what is said of it.
type keyFile struct {
	Path    string `json:"path"`
	Holds   string `json:"holds"`
	Key     string `json:"key,omitempty"` // of the configuration
	Secret  bool   `json:"secret"`
	content []byte
}

// writeKeys writes new files into a directory, all or none, and says what they
// are for. Secrets get into the files and nowhere else.
func writeKeys(a *cli.App, dir string, expires time.Time, files ...keyFile) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	var write []certificate.File
	for i := range files {
		files[i].Path = filepath.Join(dir, files[i].Path)
		write = append(write, certificate.File{Path: files[i].Path, Content: files[i].content, Secret: files[i].Secret})
	}
	if err := certificate.WriteNew(write...); err != nil {
		return err
	}
	if a.ForPrograms() {
		document := map[string]any{"files": files}
		if !expires.IsZero() {
			document["expires"] = expires.UTC().Format(time.RFC3339)
		}
		return a.WriteDocument(document)
	}
	t := display.NewTable(display.Column{Name: "file"}, display.Column{Name: "configuration", Optional: true}, display.Column{Name: "mode"})
	for _, file := range files {
		mode, holds := "0644", file.Holds
		if file.Secret {
			mode, holds = "0600", holds+"; secret"
		}
		t.Add(file.Path, file.Key, mode)
		t.Below(holds)
	}
	if err := t.Write(a.Out, a.OutWidth); err != nil {
		return err
	}
	if !expires.IsZero() {
		cli.Say(a.Err, "valid until %s", expires.Format(time.DateOnly))
	}
	return nil
}
