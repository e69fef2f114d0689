package sessions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/submission"
	"starling/cmd/starling/internal/upload"
)

func NewRun(a *cli.App) *cobra.Command {
	r := &run{}
	cmd := &cobra.Command{
		Use:   "run ([flags] -- COMMAND… | [flags] SCRIPT… | --notebook [flags] [NOTEBOOK] | -f FILE)",
		Short: "Run a command at the best site, and follow it",
		Long: `Run a command at the best site, and follow the job until the job ends. If you press
Ctrl-C, the job keeps running. Starling's own messages go to standard error. The exit
status is 0 if the job completed and its whole output was shown. For scripts and pipes
use starling exec, which prints nothing of its own and exits with your program's exit
status.

If you name a script that begins with #!, Starling uploads the script. Comments at the
top of the script can set flags, as in "#STARLING --cores 4 --for 2h". Flags on the
command line override flags in the script. A workflow (-f) is uploaded together with the
files that the workflow names. The workflow's outputs are printed as JSON.`,
		Example: `  starling run -- echo hello
  starling run job.sh
  starling run --workdir . --download results -- python3 main.py
  starling run --requirements requirements.txt -- python3 fit.py
  starling run --values COSMOS,GOODS-S --retries 2 -- python3 fit.py {value}
  starling run -f request.yaml --download results
  starling run -f workflow.cwl --params in.yaml
  starling run --workdir . --sync calibrate.sh
  starling run --workdir home:obs1 calibrate.sh
  starling run --notebook --cores 4 --memory 16 --workdir .
  starling run --cores 2 --memory 4 --for 10m --output /output \
      --data https://example.org/table.vot \
      -- sort -o /output/sorted /input/table.vot
  starling run --name fit --array 1-50 -- sh -c 'echo run $STARLING_ARRAY_INDEX'
  id=$(starling run --detach -- sleep 60) && starling wait $id`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.Wish.Notebook && cmd.ArgsLenAtDash() < 0 { // a notebook has no flags of its own
				cmd.Flags().SetInterspersed(true)
				if err := cmd.Flags().Parse(args); err != nil {
					return cli.Usage("%v", cli.FlagErrorOf(cmd, err))
				}
				args = cmd.Flags().Args()
				if err := cli.CheckFlagGroups(cmd); err != nil {
					return cli.Usage("%v", err)
				}
			}
			typedPick := r.pick
			r.Downloads, r.FlagsRead = r.dir != "", func() { r.applyFlags(a, typedPick) }
			session, err := r.begin(cmd.Context(), a, cmd, args)
			var no *client.Refused
			if errors.As(err, &no) {
				return runNo(a, no.Offers)
			}
			if err != nil || session == nil {
				return err
			}
			return r.follow(cmd.Context(), a, session)
		},
	}
	r.Flags(cmd)
	r.ArrayFlags(cmd)
	f := cmd.Flags()
	f.BoolVar(&r.Wish.Notebook, "notebook", false, "open Jupyter in your browser, with the named notebook (a file or a URL); the job ends when you quit Jupyter, and your notebooks are kept")
	f.StringVar(&r.Wish.Idle, "idle", "", "end the notebook job when all Jupyter kernels have been idle for this long: 30m, 8h, never (default: the site's choice)")
	f.StringVar(&r.pick, "pick", "", "the offer to accept: earliest, cheapest, or the offer's number (default: the best)")
	f.StringVar(&r.dir, "download", "", "download the results to DIR when the job ends")
	f.StringVar(&r.resume, "resume", "", "continue the failed workflow JOB, without repeating the finished steps")
	f.BoolVar(&r.sync, "sync", false, "copy the files that the job has created or changed back to your --workdir")
	f.BoolVarP(&r.quiet, "quiet", "q", false, "don't show the output of the program")
	f.BoolVar(&r.detach, "detach", false, "print the id of the job, and don't wait for it")
	verboseFlag(a, cmd, "also show the offers, the job's phases, detailed charges, and each file's name")
	cmd.MarkFlagsMutuallyExclusive("detach", "download")
	cmd.MarkFlagsMutuallyExclusive("detach", "sync")
	cmd.MarkFlagsMutuallyExclusive("file", "sync")
	cmd.MarkFlagsMutuallyExclusive("key", "pick")
	_ = cmd.MarkFlagDirname("download")
	_ = cmd.RegisterFlagCompletionFunc("pick", cobra.FixedCompletions([]string{"earliest", "cheapest", "1", "2"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// run is one `starling run`.
type run struct {
	submission.Request
	pick, dir, resume   string
	quiet, detach, sync bool
}

// applyFlags acts on the flags of run itself, which a job script may have set.
func (r *run) applyFlags(a *cli.App, typedPick string) {
	if r.pick != typedPick {
		cli.Say(a.Err, "the script's --pick is ignored: give it on the command line, or use --placement")
		r.pick = typedPick
	}
	if r.detach && (r.sync || r.dir != "") {
		cli.Say(a.Err, "--sync and --download are ignored with --detach: use `starling sync` or `starling files` when the job has ended")
	} else if r.sync {
		r.Wish.Sync = new(upload.Tree)
	}
}

// begin has a session accepted, with the files of the run that it resumes, if any.
func (r *run) begin(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*ivoa.Session, error) {
	if cmd.Flags().Changed("resume") {
		dir, err := os.MkdirTemp("", "starling-resume-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		if r.Earlier, err = earlierRun(a, ctx, r.resume, dir); err != nil {
			return nil, err
		}
	}
	return r.accept(ctx, a, cmd, command)
}

// accept has a session accepted, and shows what was offered. The error is a *client.Refused
// where the answer is NO.
func (r *run) accept(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*ivoa.Session, error) {
	if r.pick != "" {
		set, err := r.Ask(ctx, a, cmd, command)
		if err != nil || set == nil {
			return nil, err
		}
		if set.Result != ivoa.Yes {
			return nil, &client.Refused{Offers: set}
		}
		if err := r.show(a, set); err != nil {
			return nil, err
		}
		return acceptPicked(a, ctx, set, r.pick)
	}
	session, err := r.Take(ctx, a, cmd, command)
	if err != nil || session == nil || !r.shows(a) || session.NoOfferWarnings && !a.Verbose {
		return session, err
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	set := c.OffersOf(ctx, session)
	for _, own := range askWarnings(session) { // these are shown when the job is followed
		set.NeedMeta().Messages = slices.DeleteFunc(messagesOf(&set.Component), func(m ivoa.Message) bool {
			return m.Kind == ivoa.MessageDuplicateResource && m.Text == own.Text
		})
	}
	return session, r.show(a, set)
}

// shows reports whether people read along.
func (r *run) shows(a *cli.App) bool { return !a.ForPrograms() && !r.detach }

// show prints the offers for those who asked for them or chose among them, and else only the warnings.
func (r *run) show(a *cli.App, set *ivoa.OfferSet) error {
	if !r.shows(a) {
		return nil
	}
	if !a.Verbose && r.pick == "" {
		printMessages(a, warnings(messagesOf(&set.Component)))
		return nil
	}
	return printOffers(a.WithTables(a.Err, a.ErrWidth), set)
}

// follow follows the session to its end, or with --detach only says which it is.
func (r *run) follow(ctx context.Context, a *cli.App, session *ivoa.Session) error {
	if (!r.detach || a.ErrWidth > 0) && !(session.Repeated && client.Terminal(session.Phase)) {
		cli.Say(a.Err, "accepted %s: starts %s%s", session.UUID(), startText(a, session), at(factsOf(session).site))
	}
	if r.detach {
		if session.Array != nil { // also those about its files
			printMessages(a, warnings(messagesOf(&session.Component)))
		} else {
			printMessages(a, askWarnings(session))
		}
		if a.ForPrograms() {
			return a.WriteIVOA(session)
		}
		cli.Say(a.Out, "%s", session.UUID())
		return nil
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	results := destination{dir: r.dir}
	if r.sync && session.Repeated { // the directory is no longer what the job has got
		results.sync = &workdir{name: r.Wish.Workdir, inherited: true}
	} else if r.Wish.Sync != nil {
		chain, err := submission.NewChain(a)
		if err != nil {
			return err
		}
		results.sync = &workdir{r.Wish.Workdir, r.Wish.Sync, !chain.AllSynced(r.Wish.Layers) || len(r.Wish.Leftovers) > 0}
	}
	err = watchSession(a, ctx, c, session, !r.quiet && !a.ForPrograms(), results)
	if err == nil && session.Crate && r.dir != "" {
		return saveCrate(ctx, a, c, session.UUID(), r.dir)
	}
	if r.shows(a) && (err == nil || errors.Is(err, cli.ErrSaid)) {
		r.printRemedy(ctx, a, c, session, err != nil)
	}
	return err
}

// printRemedy comes last, where the user looks first.
func (r *run) printRemedy(ctx context.Context, a *cli.App, c *client.Client, job *ivoa.Session, failed bool) {
	remedy := r.Wish.SameRunsAdvice()
	if remedy == "" && failed && len(r.Wish.Command) > 0 {
		remedy = r.Wish.Remedy(lastErrors(ctx, c, job))
	}
	if remedy != "" {
		cli.Say(a.Err, "%s", remedy)
	}
}

// lastErrors returns the end of the standard error of a job, or of one of its failed runs; "" if that can't be read.
func lastErrors(ctx context.Context, c *client.Client, job *ivoa.Session) string {
	if job.Array != nil {
		failed, err := c.Sessions(ctx, client.SessionFilter{PartOf: job.UUID(), Phases: []string{string(ivoa.SessionFailed)}, Limit: 1}, false)
		if err != nil || len(failed.Sessions) == 0 {
			return ""
		}
		job = failed.Sessions[0]
	}
	if p, is := job.Executable.(*ivoa.Process); is && p.Installs() {
		if ended, err := c.Session(ctx, job.UUID()); err != nil || ended.ExitCode == nil { // the errors are the installer's
			return ""
		}
	}
	var end lastPart
	_ = c.CopyOutput(ctx, job.UUID(), client.Stderr, false, &end) // the job's end has been reported
	return string(end.kept)
}

// acceptPicked accepts one of the offers, and gives all back where that fails.
func acceptPicked(a *cli.App, ctx context.Context, set *ivoa.OfferSet, pick string) (*ivoa.Session, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	offer, err := choose(a.Err, set.Offers, pick)
	if err != nil {
		return nil, errors.Join(err, giveBack(a, ctx, c, set))
	}
	session, err := acceptOffer(ctx, c, offer.UUID())
	var conflict *client.Conflict
	var refused *client.Problem // for want of funds, say: what is held would be held in vain
	switch {
	case errors.Is(err, context.Canceled), errors.As(err, &refused):
		return nil, errors.Join(err, giveBack(a, ctx, c, set))
	case errors.As(err, &conflict) && conflict.Session.Phase == ivoa.SessionExpired:
		return nil, errors.New("the offer expired before it was accepted; ask again")
	}
	return session, err
}

// acceptOffer accepts an offer. Where the answer is lost the session itself may tell
// what became of it.
func acceptOffer(ctx context.Context, c *client.Client, id string) (*ivoa.Session, error) {
	session, err := c.SetPhase(ctx, id, ivoa.SessionAccepted)
	var lost *client.Unreachable
	if !errors.As(err, &lost) {
		return session, err
	}
	session, unknown := c.Session(ctx, id)
	if unknown == nil && !slices.Contains([]ivoa.SessionPhase{ivoa.SessionOffered, ivoa.SessionRejected, ivoa.SessionExpired}, session.Phase) {
		return session, nil
	}
	return nil, fmt.Errorf("%w\nit may have been accepted anyway: check with `starling jobs %s`", err, id)
}

func runNo(a *cli.App, set *ivoa.OfferSet) error {
	if a.ForPrograms() {
		if err := a.WriteIVOA(set); err != nil {
			return err
		}
		return cli.ErrSaid
	}
	printNo(a, set)
	return cli.ErrSaid
}

// giveBack rejects all offers of a set, so that others can have what they hold.
// One that was accepted in the same instant goes on, and that is said.
func giveBack(a *cli.App, ctx context.Context, c *client.Client, set *ivoa.OfferSet) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), submission.GivingBack)
	defer cancel()
	for _, offer := range set.Offers {
		_, err := c.SetPhase(ctx, offer.UUID(), ivoa.SessionRejected)
		var conflict *client.Conflict
		switch {
		case errors.As(err, &conflict) && !client.Terminal(conflict.Session.Phase):
			id := offer.UUID()
			cli.Say(a.Err, "job %s was already accepted and will continue: `starling cancel %s` stops it", id, id)
			return nil
		case err != nil && conflict == nil:
			return err // expiry will free them
		}
	}
	cli.Say(a.Err, "the offers were rejected")
	return nil
}
