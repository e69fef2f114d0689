package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/federation/certificate"
	"starling/node/config"
)

// NewInvite returns the command that lets another site join.
func NewInvite(a *cli.App) *cobra.Command {
	var file, authority, out string
	cmd := &cobra.Command{
		Use:   "invite NAME",
		Short: "Create an invitation for another site to join the federation",
		Long: `Create an invitation for another site to join the federation that this machine's node belongs to. The invitation is a file with the new node's certificate and
key, and the settings that all nodes share: the gossip keys, the issuers, who
counts as a user, and who may charge proposals.
Each site assigns other roles itself.

starling invite needs the federation's certificate authority (CA). If the CA is not
stored beside the node's configuration file, give the CA's directory with --authority.
The new certificate lasts five years, or until the CA expires if that is sooner.

Anybody who has the file can act as the new node, so send the file securely.`,
		Example: `  starling invite jpsrc
  scp jpsrc.invitation root@broker.jpsrc.example.org:
  ssh -t root@broker.jpsrc.example.org starling init --join jpsrc.invitation`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("the name of the new node is missing")
			}
			if err := checkName(args[0]); err != nil {
				return cli.Usage("%v", err)
			}
			path := out
			if path == "" {
				path = args[0] + ".invitation"
			}
			return invite(a, args[0], file, authority, path)
		},
	}
	f := cmd.Flags()
	f.StringVar(&file, "config", filepath.Join(usualDir, siteFile), "configuration of this machine's node")
	f.StringVar(&authority, "authority", "", "directory with the federation's CA and its key (default: ca, beside the configuration)")
	f.StringVar(&out, "out", "", "output file (default NAME.invitation)")
	_ = cmd.MarkFlagFilename("config", "yaml", "yml")
	_ = cmd.MarkFlagDirname("authority")
	return cmd
}

func invite(a *cli.App, name, file, authority, out string) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	c, err := config.Load(config.Sources{File: file, Environ: a.Environ(), Host: host})
	if err != nil {
		return err
	}
	if c.Name == name {
		return cli.Usage("%s is this node itself; each node has a name of its own", name)
	}
	i, err := inviteTo(c)
	if err != nil {
		return err
	}
	if authority == "" {
		authority = filepath.Join(filepath.Dir(file), authorityDir)
	}
	ca, err := certificate.LoadAuthority(filepath.Join(authority, "ca.pem"), filepath.Join(authority, "ca.key"))
	if err != nil {
		return fmt.Errorf("%w\nan invitation needs the federation's CA: run this at the first node, or name a copy of the CA's directory with --authority", err)
	}
	trusted, err := certificate.ReadBundle(c.Federation.CA)
	if err != nil {
		return err
	}
	if !trusted.Trusts(ca) {
		return fmt.Errorf("the CA in %s is not among those that this node trusts (%s); name the directory of the present one with --authority", authority, c.Federation.CA)
	}
	now := a.Now()
	pair, err := ca.Issue(name, now, ca.DefaultLifetime(now))
	if err != nil {
		return err
	}
	gossip, err := os.ReadFile(c.Federation.GossipKeys)
	if err != nil {
		return fmt.Errorf("read the gossip keys: %w", err)
	}
	i.Name, i.CA, i.Certificate, i.Key, i.GossipKeys = name, trusted.PEM(), string(pair.Certificate), string(pair.Key), string(gossip)
	text, err := i.text()
	if err != nil {
		return err
	}
	if err := certificate.WriteNew(certificate.File{Path: out, Content: text, Secret: true}); err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(map[string]any{"file": out, "name": name, "join": i.Join})
	}
	cli.Say(a.Out, "%s lets %s join until %s. On its machine: starling init --join %s",
		out, name, now.Add(ca.DefaultLifetime(now)).Format(time.DateOnly), filepath.Base(out))
	return nil
}
