package sessions

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
)

func NewRerun(a *cli.App) *cobra.Command {
	r := &run{}
	var failed bool
	var secrets submission.Secrets
	var flags submission.Request
	cmd := &cobra.Command{
		Use:   "rerun JOB|CRATE",
		Short: "Run a job again, or the failed runs of an array",
		Long: `Repeat a job that has ended, and follow the new job as starling run does. The new job
has a new id, but keeps the original job's name, options and proposal. If you have
changed local files that the job used, those files are uploaded again. --memory,
--cores, --for, --storage, --site and --max-cost replace the original values.

A rerun does not read a script's #STARLING or #SBATCH lines again. A rerun also keeps
the original dependencies, even if you have since rerun the jobs that it depends on.
Starling warns you if the script's lines have changed or a dependency has a newer run.
To use the changes, submit the job with starling run instead.

With --failed, Starling repeats only those runs of an array that did not complete. The
new array includes the runs that completed earlier. You therefore get all runs when you
read the new array with starling logs, starling files or --data session:NAME.

CRATE is the path of an RO-Crate, which is a record of how a job's results were made.
The path is either a directory, written with a slash, such as results/, or a .json file.
The job that the crate describes runs again with the same image and inputs. Starling
refuses the rerun if the image or the inputs have changed. The original job's uploaded
files must be in the crate's directory or the current directory, where Starling finds
them by their checksums. When the job has ended, Starling checks that the results were
reproduced: the exit status is 0 only if the new files and links are identical to those
that the crate describes. If the job has no result files, Starling compares the standard
output instead.`,
		Example: `  starling rerun fit
  starling rerun fit --memory 16 --for 4h
  starling rerun extract --failed --download results
  starling rerun results/ --site spsrc`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a, ivoa.SessionFailed, ivoa.SessionCancelled, ivoa.SessionCompleted),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			change, err := flags.Change(a, cmd)
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			if path, is := cratePath(args[0]); is {
				if failed || !(wire.Change{Cores: change.Cores, Memory: change.Memory, Storage: change.Storage, Duration: change.Duration, MaxCost: change.MaxCost}).IsZero() {
					return cli.Usage("a crate is always rerun with its original settings: omit --failed, --cores, --memory, --storage, --for and --max-cost")
				}
				return r.rerunCrate(ctx, a, c, path, secrets, change.Sites)
			}
			if len(secrets.Variables)+len(secrets.URLs) > 0 {
				return cli.Usage("--env and --url apply only to crates, and %s is not one; for a crate's directory, end the name with a slash", args[0])
			}
			id, err := a.Find(ctx, c, args[0])
			if err != nil {
				if _, is := cratePath(args[0] + "/" + crate.FileName); is {
					return fmt.Errorf("%w\nfor the crate in that directory, add a slash: `starling rerun %s/`", err, args[0])
				}
				return err
			}
			before, err := c.Session(ctx, id)
			if err != nil {
				return err
			}
			session, err := submission.Rerun(ctx, a, c, before, failed, change)
			if no, is := errors.AsType[*client.Refused](err); is {
				return runNo(a, no.Offers)
			}
			if err != nil {
				return err
			}
			if p, is := before.Executable.(*ivoa.Process); is && p.Installs() && (p.Installation == nil || p.Installation.Installer != ivoa.InstallerUV) { // a lock is uploaded again
				cli.Say(a.Err, "it keeps its requirements as they were: to change them, submit it with `starling run`")
			}
			warnOfRepeats(a, args[0], before, session, failed)
			return r.follow(ctx, a, session)
		},
	}
	flags.ChangeFlags(cmd)
	f := cmd.Flags()
	f.BoolVar(&failed, "failed", false, "repeat only those runs of an array that failed, were cancelled, or have their results at a site that is lost")
	f.StringArrayVarP(&secrets.Variables, "env", "e", nil, "set an environment variable whose value the crate hides, as NAME=VALUE; can be repeated")
	f.StringArrayVar(&secrets.URLs, "url", nil, "if the crate hides a URL's query or password, give the complete URL here; can be repeated")
	f.StringVar(&r.dir, "download", "", "download the job's files to this directory when the job has ended")
	f.BoolVarP(&r.quiet, "quiet", "q", false, "don't show the output of the program")
	f.BoolVar(&r.detach, "detach", false, "print the id of the new job, and don't wait for it")
	verboseFlag(a, cmd, "also show the job's phases, the job's resource usage every minute, detailed charges, and each file's name")
	cmd.MarkFlagsMutuallyExclusive("detach", "download")
	_ = cmd.MarkFlagDirname("download")
	return cmd
}

// warnOfRepeats is for the rerun of a whole array that has partly failed.
func warnOfRepeats(a *cli.App, typed string, before, rerun *ivoa.Session, onlyFailed bool) {
	all := before.Array
	if all == nil || onlyFailed || all.Completed == 0 || all.Completed == all.Runs {
		return
	}
	cli.Say(a.Err, "this also repeats and charges the %s that completed; --failed repeats only the others", display.Many(int(all.Completed), "run"))
	if meant := a.Line.Replaced(typed, before.UUID(), "--failed"); meant.CanBeShown() {
		cli.Say(a.Err, "  starling cancel %s; %s", rerun.UUID(), meant)
	}
}
