package setup

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/certificate"
	"starling/node/config"
)

// tell says what was made, starts it where that is wanted, and says what comes next.
func tell(a *cli.App, ctx context.Context, s answers, at place, made planned, notes []string) error {
	if a.ForPrograms() {
		var files []string
		for _, f := range made.files {
			files = append(files, f.Path)
		}
		if err := a.WriteDocument(map[string]any{"name": s.name, "url": made.url, "files": files, "notes": notes}); err != nil {
			return err
		}
	} else {
		cli.Say(a.Out, "%s is the configuration of %s, with its keys beside it", at.path(siteFile), s.name)
	}
	for _, note := range notes {
		cli.Say(a.Err, "! %s", note)
	}
	if s.operators == "" {
		cli.Say(a.Err, "! nobody is an operator yet: add a rule to auth.roles")
	}
	if !made.proposals {
		cli.Say(a.Err, "! users can charge no proposal yet: add a rule to auth.proposals")
	}
	if made.proposals && made.isPersonal && s.payer == "" {
		cli.Say(a.Err, "! jobs that name no proposal are charged to no allocation: to charge a member's only proposal, set auth.payer to only")
	}
	cli.Say(a.Err, "the node's certificate is valid until %s; `starling keygen node` renews it", made.expires.Format(time.DateOnly))
	if made.authority {
		cli.Say(a.Err, "%s is the CA, valid until %s. `starling invite` and renewals need it: keep a copy in a safe place",
			filepath.Join(at.dir, authorityDir), a.Now().Add(certificate.AuthorityLifetime).Format(time.DateOnly))
	}
	if s.hasSlurm() {
		tellSlurm(a, s, at)
	} else {
		cli.Say(a.Err, "jobs will run on this machine; to send them to Slurm instead, see configure/slurm.md in the manual")
	}
	if info, err := os.Stat(s.shared); s.shared != "" && (err != nil || !info.IsDir()) {
		cli.Say(a.Err, "! %s isn't a directory: make it, with the executor's user as its owner, before you start the site", s.shared)
	}
	tellFeatures(a, featuresOff(s, hasPython(ctx)))
	tellPrices(a, at)
	if s.start {
		if err := start(a, ctx, at); err != nil {
			return err
		}
		cli.Say(a.Err, "the node takes work")
	} else if _, err := exec.LookPath("systemctl"); err == nil && at.dir == usualDir {
		if s.shared != "" {
			cli.Say(a.Err, "%s lets the executor write there: run systemctl daemon-reload", sharedDropIn)
		}
		suggest(a, "to start the node and its executor", "systemctl enable --now starling starling-executor")
	} else {
		suggest(a, "to start the node", "starling serve --config "+at.path(siteFile))
		node := made.url
		if made.trusted != "" {
			node += " --ca " + made.trusted
		}
		if s.proxied {
			node += " " + proxiedLease
		}
		suggest(a, "to start its executor, which runs the jobs", fmt.Sprintf("starling executor --backend %s --config %s --token-file %s --node %s",
			s.backend(), at.path("executor.yaml"), at.path("executor.key"), node))
	}
	if s.proxied {
		tellProxy(a, s, at)
	}
	trust := ""
	if made.trusted != "" {
		trust = " --ca " + filepath.Base(made.trusted)
	}
	if made.selfSigned {
		cli.Say(a.Err, "until the node has a certificate that users trust, give them %s", made.trusted)
	}
	suggest(a, "users begin with", "starling login --node "+made.url+trust)
	return nil
}

// suggest prints a command on a line of its own. The line isn't wrapped, so that it can be pasted.
func suggest(a *cli.App, purpose, command string) {
	fmt.Fprintf(a.Err, "%s:\n  %s\n", purpose, display.Clean(command))
}

// tellPrices names the default prices, which are per hour. The new configuration sets no tariff.
func tellPrices(a *cli.App, at place) {
	tariff := config.Default(false).Tariff
	price := func(meter string) string { return fmt.Sprint(tariff.Rates[meter].Price, " ", tariff.Currency) }
	cli.Say(a.Err, "an hour costs users %s for a core, %s for a GiB of memory and %s for a GPU; to change the prices, set tariff in %s",
		price("core-seconds"), price("memory-gib-seconds"), price("gpu-seconds"), at.path(siteFile))
}

// patience is how long a new node may take until it takes work.
const patience = time.Minute

// start has systemd start the node, and its executor once there is somebody to ask for work.
func start(a *cli.App, ctx context.Context, at place) error {
	if _, err := os.Stat(sharedDropIn); err == nil {
		if err := systemctl(ctx, "daemon-reload"); err != nil {
			return err
		}
	}
	if err := systemctl(ctx, "enable", "--now", "starling"); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	var said []byte
	for until := a.Now().Add(patience); ; {
		if said, err = exec.CommandContext(ctx, program, "health", "--config", at.path(siteFile)).CombinedOutput(); err == nil {
			return systemctl(ctx, "enable", "--now", "starling-executor")
		}
		if a.Now().After(until) {
			return fmt.Errorf("the node takes no work yet, see `journalctl -u starling -n 20`: %s", strings.TrimSpace(string(said)))
		}
		if err := a.Sleep(ctx, time.Second/4); err != nil {
			return err
		}
	}
}

func systemctl(ctx context.Context, arguments ...string) error {
	said, err := exec.CommandContext(ctx, "systemctl", arguments...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", strings.Join(arguments, " "), err, strings.TrimSpace(string(said)))
	}
	return nil
}
