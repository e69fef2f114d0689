package setup

import (
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/login"
)

// NewInit returns the command that makes a node.
func NewInit(a *cli.App) *cobra.Command {
	var s answers
	var dir, data, join string
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Make the configuration and the keys of a new node",
		Long: `Write the configuration and the keys of a new node and its executor, for the systemd
units starling and starling-executor. At a terminal, starling init asks for the settings
that you don't give as flags. Existing files are never overwritten.

The node starts a new federation, or joins an existing federation with --join. Without
--tls-cert, starling init makes a certificate for the node's URL. Users must then pass
--ca until you replace that certificate. New certificates last five years, and a new CA
lasts ten years.`,
		Example: `  starling init --start
  starling init --start --url https://broker.uksrc.example.org \
      --issuer https://iam.example.org/ --operators srcnet/uksrc/operators \
      --tls-cert broker.pem --tls-key broker.key
  starling init --start --join jpsrc.invitation \
      --url https://broker.jpsrc.example.org`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return initialize(a, cmd.Context(), s, place{dir: dir, data: data}, join)
		},
	}
	f := cmd.Flags()
	f.StringVar(&s.name, "name", "", "name of the node, a DNS label; the name can't be changed later (default: the host's name)")
	f.StringVar(&s.url, "url", "", "URL at which users reach the node")
	f.StringVar(&s.issuer, "issuer", "", "URL of the OpenID Connect issuer at which your users log in")
	f.StringVar(&s.client, "client", "", "OAuth client id for starling login; must be a public client at the issuer (default starling)")
	f.StringVar(&s.users, "users", "", "group whose members may use the site (default: all users of the issuer)")
	f.StringVar(&s.operators, "operators", "", "group of the site's operators, or user:NAME for a single operator")
	f.StringVar(&s.proposals, "proposals", "", "groups whose members may charge a proposal, given as a pattern such as ska/proposals/{proposal} (default: as in the invitation)")
	f.StringVar(&s.managers, "managers", "", "groups whose members manage a proposal, given as a pattern such as ska/proposals/{proposal}/managers (default: as in the invitation)")
	f.StringVar(&s.payer, "payer", "", "who pays for a job that names no proposal: proposal, if the user has exactly one, or personal (default: as in the invitation, or personal; a terminal proposes proposal). It sets auth.payer to only or personal")
	f.StringVar(&s.personalUse, "personal-use", "", "unlimited, or allocated: the site runs only jobs that count against an allocation (default unlimited)")
	f.StringVar(&s.proofs, "proofs", "", "on or off. Proofs let an operator or accountant use that role at one site while logged in at another site. We recommend off, because the cryptographic code has not been audited (default on)")
	f.StringVar(&s.certificate, "tls-cert", "", "TLS certificate for the URL, PEM (default: a new certificate, or none with --proxied)")
	f.StringVar(&s.key, "tls-key", "", "key of the TLS certificate, PEM")
	f.BoolVar(&s.proxied, "proxied", false, "a proxy on this machine handles TLS, and passes requests on to 127.0.0.1:7733. Also writes a configuration for nginx")
	f.StringVar(&s.advertise, "advertise", "", "host by which other nodes reach this node (default: the URL's host)")
	f.StringVar(&s.capacity, "capacity", "", "resources for jobs: cores=8,memory=16,storage=100,gpus=0 (GiB; default: the whole machine)")
	f.StringVar(&s.shared, "shared", "", "directory for homes and results, on a file system that the site's machines share (default: none)")
	f.StringVar(&s.slurm, "slurm", "", "send jobs to the Slurm cluster that this machine can submit to; needs --shared (default: jobs run on this machine)")
	f.Lookup("slurm").NoOptDefVal = "yes"
	f.StringVar(&join, "join", "", "invitation file, made by starling invite at a site of the federation")
	f.StringVar(&dir, "dir", usualDir, "directory for the configuration and the keys")
	f.StringVar(&data, "data", usualData, "data directory of the node")
	f.BoolVar(&s.start, "start", false, "start the systemd units, now and at every boot")
	cmd.MarkFlagsRequiredTogether("tls-cert", "tls-key")
	_ = cmd.MarkFlagFilename("tls-cert", "pem", "crt")
	_ = cmd.MarkFlagFilename("tls-key", "pem", "key")
	_ = cmd.MarkFlagFilename("join", "invitation")
	_ = cmd.MarkFlagDirname("dir")
	return cmd
}

func initialize(a *cli.App, ctx context.Context, s answers, at place, join string) error {
	var err error
	if at.dir, err = filepath.Abs(at.dir); err != nil {
		return err
	}
	if at.data, err = filepath.Abs(at.data); err != nil {
		return err
	}
	if s.start && at.dir != usualDir {
		return cli.Usage("--start: the units read %s, not %s", usualDir, at.dir)
	}
	if _, err := os.Stat(filepath.Join(at.dir, siteFile)); err == nil {
		return cli.Usage("there is a node already: %s", filepath.Join(at.dir, siteFile))
	}
	var invited invitation
	if join != "" {
		if invited, err = readInvitation(join); err != nil {
			return err
		}
		if s.name != "" && s.name != invited.Name {
			return cli.Usage("--name: the invitation is for %s", invited.Name)
		}
		if s.issuer != "" || s.client != "" || s.users != "" {
			return cli.Usage("--issuer, --client and --users are those of the federation, and in the invitation")
		}
		s.name, s.issuer = invited.Name, invited.Issuers[0].URL
	}
	if err := ask(a, ctx, questions(&s, invited)); err != nil {
		return err
	}
	if err := s.check(); err != nil {
		return err
	}
	notes, err := checkWithIssuer(a, ctx, s.issuer, join != "")
	if err != nil {
		return err
	}
	made, err := plan(a, ctx, s, at, invited)
	if err != nil {
		return err
	}
	if err := makeShared(s.shared, at); err != nil {
		return err
	}
	if err := write(at.dir, made.files); err != nil {
		return err
	}
	return tell(a, ctx, s, at, made, notes)
}

// questions are what a node can't know by itself.
func questions(s *answers, invited invitation) []question {
	host, _ := os.Hostname()
	label, _, _ := strings.Cut(strings.ToLower(host), ".")
	if checkName(label) != nil {
		label = ""
	}
	list := []question{
		{flag: "name", text: "Name of this node", answer: &s.name, usual: label, check: checkName},
		{flag: "url", text: "URL at which users reach it, as https://broker.example.org", answer: &s.url, check: checkURL},
	}
	if invited.Name == "" {
		list = append(list,
			question{flag: "issuer", text: "Issuer of your users' tokens, as https://iam.example.org/", answer: &s.issuer, check: checkIssuer},
			question{flag: "client", text: "Public client of `starling login` at the issuer", answer: &s.client, usual: "starling"})
	}
	list = append(list, question{flag: "operators", text: "Group of the operators, or user:NAME (empty: nobody yet)", answer: &s.operators, optional: true})
	if len(invited.Proposals) == 0 {
		list = append(list, question{flag: "proposals", text: "Groups that may charge proposals, as ska/proposals/{proposal} (empty: none)", answer: &s.proposals, optional: true, check: checkProposals})
	}
	list = append(list, moneyQuestions(s, invited)...)
	if !s.proxied {
		list = append(list, question{flag: "tls-cert", text: "File with the TLS certificate for the URL (empty: make one)", answer: &s.certificate, optional: true, check: exists},
			question{flag: "tls-key", text: "File with its key", answer: &s.key, check: exists, unless: func() bool { return s.certificate == "" }})
	}
	list = append(list, question{
		flag: "proofs", text: "Accept roles through other nodes by Starling's own, unaudited proofs, on or off (off: operators log in at each site)",
		answer: &s.proofs, proposed: "off", optional: true, check: checkProofs,
	})
	return append(list, machineQuestions(s)...)
}

// machineQuestions are about where jobs run.
func machineQuestions(s *answers) []question {
	proposed := "no"
	if _, err := exec.LookPath("sbatch"); err == nil {
		proposed = "yes"
	}
	return []question{{
		flag: "slurm", text: "Send jobs to a Slurm cluster, yes or no (no: they run on this machine)",
		answer: &s.slurm, proposed: proposed, optional: true, check: checkSlurm,
	}, {
		flag: "shared", text: "Directory for homes and results that the site's machines share, as /lustre/starling (empty: none)",
		answer: &s.shared, optional: true, check: checkShared, unless: func() bool { return s.hasSlurm() },
	}, {
		flag: "shared", text: "Directory for jobs, homes and results that the cluster's machines have too, as /lustre/starling",
		answer: &s.shared, check: checkShared, unless: func() bool { return !s.hasSlurm() },
	}}
}

// moneyQuestions are about who pays. Where nobody is asked, the answers are those of the invitation and of earlier releases.
func moneyQuestions(s *answers, invited invitation) []question {
	lacksProposals := func() bool { return s.proposals == "" && len(invited.Proposals) == 0 }
	return []question{{
		flag: "managers", text: "Groups that manage proposals, as ska/proposals/{proposal}/managers (empty: none)",
		answer: &s.managers, optional: true, check: checkProposals, unless: func() bool { return lacksProposals() || len(invited.Managers) > 0 },
	}, {
		flag: "payer", text: "Who pays for the jobs of a user who is in one proposal: proposal or personal",
		answer: &s.payer, proposed: "proposal", optional: true, check: checkPayer, unless: func() bool { return s.proposals == "" || len(invited.Proposals) > 0 || invited.Payer != "" },
	}, {
		flag: "personal-use", text: "Personal use, unlimited or allocated (allocated: only jobs with an allocation run)",
		answer: &s.personalUse, proposed: "unlimited", optional: true, check: checkPersonalUse,
	}}
}

func exists(path string) error {
	_, err := os.Stat(path)
	return err
}

// checkWithIssuer asks the issuer whether it is called so: a slash too many, and no token would be
// accepted. One that can't be reached yet is noted.
func checkWithIssuer(a *cli.App, ctx context.Context, issuer string, joins bool) (notes []string, err error) {
	if joins {
		return nil, nil
	}
	caller, err := a.Issuers()
	if err != nil {
		return nil, err
	}
	found, err := caller.Discover(ctx, issuer)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if away := new(login.Unreachable); errors.As(err, &away) {
		return []string{"the issuer wasn't checked: " + err.Error()}, nil
	}
	if err != nil {
		return nil, cli.Usage("--issuer: %v", err)
	}
	if found.Device == "" {
		notes = append(notes, "the issuer has no device flow, which `starling login` needs")
	}
	return notes, nil
}

// isPrivate reports whether a URL leads to an address that nodes connect to only where they are told.
func isPrivate(ctx context.Context, text string) bool {
	u, err := url.Parse(text)
	if err != nil {
		return false
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname())
	return err == nil && private(addresses)
}
