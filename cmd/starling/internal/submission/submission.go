package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/request/sbatch"
	"starling/cmd/starling/internal/request/workflow"
	"starling/cmd/starling/internal/upload"
	"starling/scheduling/placement"
)

// Request is one request, as it is typed.
type Request struct {
	// Estimate has Ask ask only for starts and prices.
	Estimate bool
	// EstimatesArrays sets Estimate if the request is for an array, which has no offers.
	EstimatesArrays bool
	file            string
	// parameters is the file with those of a workflow.
	parameters string
	// defaultContainer is the image of those of its steps that name none.
	defaultContainer string
	// engine is that which is to run a workflow.
	engine string
	// language is that of the workflow, where its file's name needn't tell.
	language string
	// Earlier is the run that is resumed; nil: none.
	Earlier *workflow.Earlier
	Print   bool
	// arguments are those for a workflow's engine.
	arguments []string
	options   submit.Options
	// scriptRequeues says that options.Requeue comes from #SBATCH or scontrol, and not from a flag.
	scriptRequeues bool
	// sites, retryOn and values are options.Sites, options.RetryOn and Wish.Values as they were typed.
	sites, retryOn, values []string
	// key makes a repeated submission return the first job.
	key string
	// Input says when the program gets this one's standard input.
	Input upload.Input
	stdin bool // --stdin
	Wish  request.Wish
	// Warnings, if not nil, gets the messages about what the program may miss, in the place of the
	// app's standard error.
	Warnings io.Writer
	// lines are those of a script that have set flags, by the flags' names.
	lines map[string]string
	// sbatch are the options of `starling sbatch`; nil for other commands.
	sbatch []sbatch.Directive
	// wrapped is the command of its --wrap.
	wrapped string
	// spooled is the temporary copy of a script that was read from the stream spooledFrom.
	spooled, spooledFrom string
	// freshWorkdir says that the job inherits no directory.
	freshWorkdir bool
	// FlagsRead, if not nil, is called when the job script has set its flags, before the request is built.
	FlagsRead func()
	// Downloads says that its results are wanted here.
	Downloads bool
	// site is set if it works in a directory at a site. counterpart is the local one that stands for that; "": the current.
	site        *siteDirectory
	counterpart string
	// sources are the local files and directories that were uploaded for it.
	sources []*upload.Source
}

// Flags declares the flags of a request. The short help shows only the first line of a usage.
func (q *Request) Flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SetInterspersed(false) // flags after the command are the command's own
	f.StringVarP(&q.file, "file", "f", "", "a request (YAML, JSON or XML) or a workflow (CWL or Snakemake); -f - reads the standard input")
	f.StringVar(&q.parameters, "params", "", "file with the parameters of a workflow, in YAML or JSON")
	f.StringVar(&q.engine, "engine", "", "engine that runs a workflow, such as toil-cwl-runner (default: the site's choice)")
	f.BoolVar(&q.Print, "print-request", false, "print the job's request instead of submitting the job")
	f.StringVar(&q.options.Placement, "placement", "", "how offers are ranked: "+strings.Join(placement.Names(), ", ")+" (default: the node's choice)")
	f.StringVar((*string)(&q.options.Priority), "priority", "", "the job's priority: low, normal or urgent. A low-priority job may be stopped to make room for other jobs. Urgent priority needs the site's permission (default: normal)")
	f.BoolVar(&q.options.NoRestart, "no-restart", false, "never start the program a second time, even if the job's machine or site is lost")
	f.BoolVar(&q.options.Requeue, "requeue", false, "when the job reaches its time limit, queue the job again, provided that the program has saved a new checkpoint")
	f.BoolVar(&q.options.Crate, "crate", false, "add a record of provenance (an RO-Crate) to results that are sent or downloaded")
	f.BoolVar(&q.options.Shared, "share", false, "let the members of the job's proposal read the job, its logs and its files")
	f.IntVar(&q.options.RetryWithMore, "retry-with-more", 0, "if the job runs out of memory or time, retry with twice as much memory or time, up to N times (default: 0)")
	f.IntVar(&q.options.Retries, "retries", 0, "if your program fails, run it again up to N times, after pauses that double from 5 seconds. Each attempt is charged (default: 0)")
	f.StringSliceVar(&q.retryOn, "retry-on", nil, "with --retries, retry only after these exit statuses: 75,111 (default: all)")
	f.StringSliceVar(&q.sites, "site", nil, "run the job only at these sites: uksrc,spsrc (default: any site)")
	f.StringVar(&q.Wish.Name, "name", "", "name of the job, to use in place of its id")
	f.StringVar(&q.Wish.Image, "image", "", "container image or SIF file (default: no container)")
	f.StringVar(&q.Wish.Cores, "cores", "", "CPU cores: 4, or a range such as 2:8 (default: 1)")
	f.StringVar(&q.Wish.Memory, "memory", "", "memory: 4 (GiB), 512M, or a range 4:8 (default: 1 GiB)")
	f.StringVar(&q.Wish.Machines, "machines", "", "run the job on N machines at once; --cores, --memory and --gpus are per machine (default: 1)")
	f.BoolVar(&q.Wish.MPI, "mpi", false, "run your program under MPI, with one rank per core")
	f.BoolVar(&q.Wish.Dask, "dask", false, "start a Dask cluster on the job's machines, and run your program once")
	f.StringVar(&q.Wish.Ranks, "ranks", "", "number of MPI ranks or Dask workers on each machine")
	f.StringVar(&q.Wish.GPUs, "gpus", "", "GPUs: 1, or a range such as 1:4 (default: none)")
	f.StringVar(&q.Wish.GPUModel, "gpu-model", "", "GPU model, or one word of the model's name, such as A100. A list such as A100,H100 accepts either model (default: any model)")
	f.StringArrayVar(&q.Wish.Attributes, "attribute", nil, "an attribute that the machine must have, such as instrument=IO:O")
	f.StringVar(&q.Wish.Storage, "storage", "", "disk space for the working directory and the job's first --output directory: 20 (GiB), 500M, or a range 10:50 "+
		"(default: 1 GiB, more with large uploads)")
	f.StringVar(&q.Wish.For, "for", "", "time limit: 10m, 2h, 1d, 1:30:00 (default: usually 1h)")
	f.StringVar(&q.Wish.Start, "start", "", "when to start the job, in UTC: 18:00, \"tomorrow 8:00\", now+2h, or an interval in which to start, such as 2026-12-01/P1D "+
		"(default: as soon as possible)")
	f.StringArrayVar(&q.Wish.Data, "data", nil, "a file, directory or URL that the job finds in /input\n"+
		"SOURCE can also be:\n  a home or store:  home:PATH, proposal:PATH, STORE@NODE:PATH\n"+
		"  a job's results:  session:JOB\n"+
		"  an archive:       SCOPE:NAME, ivo://…, vos://…, s3+https://…\n"+
		"  with a checksum:  URL#sha256=…&size=BYTES\n"+
		"To put the data in a directory other than /input, add that directory: --data obs.ms:/data. To let the job change a copy of the data, add :rw, as in --data obs.ms:rw. "+
		"A changed copy is kept as a result. To keep an unchanged copy too, add :rw,keep")
	f.StringVar(&q.Wish.Workdir, "workdir", "", "working directory; --workdir . uploads the current one\n"+
		"If you give home@SITE:PATH, the job works directly in that directory at the site")
	f.BoolVar(&q.Wish.ScriptOnly, "script-only", false,
		"with --workdir home@SITE:PATH, upload only the job script. File names in the command then refer to the site's files")
	f.StringArrayVar(&q.Wish.Outputs, "output", nil, "a directory whose files are kept as results, such as /output. "+
		"To also send a directory or a file somewhere, add the destination: /output=home:results/ or /output=URL")
	f.StringArrayVarP(&q.Wish.Env, "env", "e", nil, "set an environment variable for the job")
	f.BoolVar(&q.stdin, "stdin", false, "send your standard input to the job's program. Without this flag, starling run normally doesn't send input that comes from a pipe")
	f.Float64Var(&q.Wish.MaxCost, "max-cost", 0, "the most that the job may cost (default: no limit)")
	q.notifyFlags(cmd)
	_ = cmd.MarkFlagFilename("file", "yaml", "yml", "json", "xml", "cwl", "smk")
	_ = cmd.MarkFlagFilename("params", "yaml", "yml", "json")
	_ = cmd.RegisterFlagCompletionFunc("priority", cobra.FixedCompletions([]string{"low", "normal", "urgent"}, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("placement", cobra.FixedCompletions(placement.Names(), cobra.ShellCompDirectiveNoFileComp))
}

// RunsFlags declares the flags that say how many runs an array has.
func (q *Request) RunsFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&q.Wish.Array, "array", "", "run your program once for each index, such as 1-50, 0-100:10 or 1,5,9. With 1-50%4, at most four runs are active at a time")
	f.StringArrayVar(&q.Wish.Each, "each", nil, "run the command once per file: --each '*.fits'\n"+
		"FILES is a quoted pattern, a directory, a dataset, or @LIST, where LIST is a file that lists the files. In your program's arguments, {file} stands for each run's file. The flag can be repeated")
	f.StringArrayVar(&q.values, "values", nil, "run the command once per value: --values COSMOS,GOODS-S\n"+
		"LIST has texts and ranges such as 1..20, or is @FILE, with a value on each line. In your program's arguments, {value} stands for each run's value")
}

// ArrayFlags declares the flags of `run` alone: what they ask for is accepted in one step.
func (q *Request) ArrayFlags(cmd *cobra.Command) {
	q.RunsFlags(cmd)
	f := cmd.Flags()
	f.StringSliceVar(&q.Wish.After, "after", nil, "start this job when the named jobs have completed")
	f.Var(cli.Positive(&q.Wish.MaxFailures), "max-failures", "stop the array when this many runs have failed")
	f.StringSliceVar(&q.Wish.AfterAny, "after-any", nil, "start this job when the named jobs have ended, even if they have failed")
	f.StringVar(&q.key, "key", "", "any text that identifies this submission. If you repeat it at the same node within 24 hours, you get the first job, and no second one")
	f.BoolVar(&q.freshWorkdir, "fresh-workdir", false, "start from your local --workdir only. By default, a job submitted with --after also gets the earlier jobs' changes to that directory")
	f.StringSliceVar(&q.Wish.AfterEach, "after-each", nil, "start run N of this array when run N of each named array has completed")
}

// Build reads or builds the request, and adds the options that are sent as headers.
func (q *Request) Build(a *cli.App, cmd *cobra.Command, command []string) (client.Request, error) {
	if err := q.checkOptions(cmd); err != nil {
		return client.Request{}, err
	}
	if err := q.findSiteDirectory(cmd.Context(), a); err != nil {
		return client.Request{}, err
	}
	q.Wish.CutWritable()
	if err := q.expandPlaces(cmd.Context(), a); err != nil {
		return client.Request{}, err
	}
	req, err := q.document(a, cmd, command)
	req.Options, req.Key = q.options, q.key
	return req, err
}

// checkOptions reads the options as the node will, before anything is uploaded.
func (q *Request) checkOptions(cmd *cobra.Command) (err error) {
	if err := cli.CheckSites(cmd, q.sites); err != nil {
		return err
	}
	if q.options.Requeue && q.options.NoRestart {
		return cli.Usage("--requeue restarts the program, so it can't be combined with --no-restart; choose one")
	}
	if q.options.RetryWithMore > 0 && q.options.NoRestart {
		return cli.Usage("--retry-with-more restarts the program, so it can't be combined with --no-restart; choose one")
	}
	if q.options.Retries > 0 && q.options.NoRestart {
		return cli.Usage("--retries restarts the program, so it can't be combined with --no-restart; choose one")
	}
	if cmd.Flags().Changed("key") && strings.TrimSpace(q.key) == "" {
		return cli.Usage("--key is empty; is a variable unset?")
	}
	if cmd.Flags().Changed("max-cost") && (q.Wish.MaxCost <= 0 || math.IsNaN(q.Wish.MaxCost) || math.IsInf(q.Wish.MaxCost, 1)) {
		return cli.Usage("--max-cost: %v is not a valid cost; leave it out for no limit", q.Wish.MaxCost)
	}
	header := submit.Header(q.options)
	header[submit.SiteHeader], header[submit.RetryOnHeader] = q.sites, q.retryOn
	if q.options, err = submit.Parse(header); err != nil {
		return cli.Usage("%s", q.located(err))
	}
	return nil
}

// document reads or builds the body of the request.
func (q *Request) document(a *cli.App, cmd *cobra.Command, command []string) (client.Request, error) {
	if q.Earlier != nil && (len(command) > 0 && cmd.ArgsLenAtDash() != 0 || !q.isWorkflow()) {
		return client.Request{}, cli.Usage("--resume continues a workflow, and takes no command or request")
	}
	if q.file == "" && q.Earlier == nil {
		if q.parameters != "" {
			return client.Request{}, cli.Usage("--params needs a workflow: name one with -f")
		}
		if q.engine != "" {
			return client.Request{}, cli.Usage("--engine needs a workflow: name one with -f")
		}
		if q.Wish.Idle != "" && !q.Wish.Notebook {
			return client.Request{}, cli.Usage("--idle applies only to notebooks: add --notebook")
		}
		if cmd.Flags().Changed("array") && strings.TrimSpace(q.Wish.Array) == "" {
			return client.Request{}, cli.Usage("--array is empty: write the indices, such as 1-50")
		}
		if q.Wish.Image == "" && !q.Wish.Notebook && len(command) == 1 && isShellLine(command[0]) {
			return client.Request{}, cli.Usage("%q is not a program: to run a shell command, write sh -c before it", command[0])
		}
		if err := forgotten(command, cmd.ArgsLenAtDash() == 0); err != nil {
			return client.Request{}, err
		}
		if q.options.Requeue && q.site == nil {
			cli.Say(a.Err, "a requeued job keeps only $STARLING_CHECKPOINT: its other files start afresh")
		}
		if q.options.Requeue && q.Wish.MaxCost == 0 {
			cli.Say(a.Err, "the job may be requeued up to 100 times, and each attempt is charged; --max-cost limits the total")
		}
		q.Wish.Command, q.Wish.Now, q.Wish.Line = command, a.Now(), a.Line
		if err := q.Wish.CheckProgram(); err != nil {
			return client.Request{}, cli.Usage("%v", err)
		}
		values, err := readValues(q.values, a.Getenv("HOME"))
		if err != nil {
			return client.Request{}, cli.Usage("%s", q.located(fmt.Errorf("--values: %w", err)))
		}
		q.Wish.Values = values
		if a.ErrWidth > 0 && q.Warnings == nil {
			q.Wish.Uploading = func(files []string) { cli.Say(a.Err, "uploading your local %s", display.Some(files, maxNamedUploads)) }
		}
		q.Wish.Tell = func(what string) { cli.Say(a.Err, "%s", what) }
		q.Wish.Warn = func(what string) { q.warn(a, "%s", what) }
		for _, warning := range q.Wish.LikelyMistakes() {
			q.Wish.Warn(warning)
		}
		if err := q.findAfter(a, cmd.Context()); err != nil {
			return client.Request{}, err
		}
		q.warnOfUnchanged(cmd.Context(), a)
		prepareDirectory := q.inherit
		if q.site != nil {
			prepareDirectory = q.workAtSite
		}
		if err := prepareDirectory(cmd.Context(), a); err != nil {
			return client.Request{}, err
		}
		sender := newSender(a)
		sender.Warn = q.Wish.Warn
		q.Wish.Send, q.Wish.Stdin = sender.Send, q.Input.Of(a.In, command)
		if q.stdin {
			q.Wish.Stdin = a.In
		}
		if q.Wish.Stdin == nil && !q.Wish.Notebook && isUnreadPipe(a.In) {
			q.warn(a, "the standard input is a pipe, and is not sent: --stdin sends it to the program; < /dev/null silences this message")
		}
		q.Wish.FindJob = func(typed string) (string, error) { return findJob(a, cmd.Context(), typed) }
		q.Wish.IsArrayJob = func(typed string) (bool, error) { return isArray(a, cmd.Context(), typed) }
		built, err := q.Wish.Build(cmd.Context())
		built.Body, q.sources = []byte(sender.Relocate().Replace(string(built.Body))), sender.Sent
		if q.spooled == "" {
			noteScript(q.sources, q.Wish.Script)
		} else {
			q.forgetSpooled()
		}
		var unsent request.Unsent
		switch {
		case errors.As(err, &unsent):
			return built, err
		case err != nil:
			return built, cli.Usage("%s", q.located(err))
		}
		return built, nil
	}
	if q.isWorkflow() && cmd.ArgsLenAtDash() == 0 {
		q.arguments, command = command, nil
	}
	if len(command) > 0 {
		return client.Request{}, cli.Usage("give either -f %s or a command, not both", q.file)
	}
	if q.isWorkflow() {
		return q.workflow(a, cmd)
	}
	for name, value := range map[string]string{"params": q.parameters, "engine": q.engine} {
		if value != "" {
			return client.Request{}, cli.Usage("--%s: %s is not a workflow", name, q.file)
		}
	}
	for _, name := range []string{"name", "image", "cores", "memory", "machines", "mpi", "dask", "ranks", "gpus", "gpu-model", "attribute", "storage", "for", "start", "data", "workdir", "script-only", "output", "env", "max-cost", "notify", "notify-on", "array", "each", "values", "max-failures", "after", "after-any", "after-each", "notebook", "idle", "stdin"} {
		if cmd.Flags().Changed(name) {
			return client.Request{}, cli.Usage("--%s can't be combined with -f %s", name, q.file)
		}
	}
	if q.file != "-" && q.file != "/dev/stdin" && isUnreadPipe(a.In) {
		q.warn(a, "the standard input is a pipe, and is not sent with -f %s: `starling exec -- COMMAND` passes it to a program", q.file)
	}
	return request.Read(q.file, a.In)
}

// maxNamedUploads is how many files are named that the command has uploaded. A shell may have expanded a pattern to thousands.
const maxNamedUploads = 10

// warn says that the program may miss something.
func (q *Request) warn(a *cli.App, format string, args ...any) {
	cli.Say(cmp.Or(q.Warnings, a.Err), format, args...)
}

func newSender(a *cli.App) *upload.Sender {
	say := func(what string) { cli.Say(a.Err, "%s", what) }
	return &upload.Sender{
		Connect: a.Connect, Tell: say, Warn: say, Line: display.NewProgress(a.Err, a.ErrWidth > 0, a.ErrWidth),
	}
}

// findAfter finds the sessions that --after, --after-any and --after-each name.
func (q *Request) findAfter(a *cli.App, ctx context.Context) (err error) {
	for flag, jobs := range map[string][]string{"--after": q.Wish.After, "--after-any": q.Wish.AfterAny, "--after-each": q.Wish.AfterEach} {
		if jobs != nil && len(jobs) == 0 { // no error: a loop may submit its first step that way
			q.warn(a, "%s is empty, and is ignored; is a variable unset?", flag)
		}
		for i, typed := range jobs {
			if jobs[i], err = findJob(a, ctx, typed); err != nil {
				if q.lines[flag] != "" { // only --dependency leaves a line for these flags
					err = explainNumber(a, typed, err)
				}
				return fmt.Errorf("%s: %w", cmp.Or(q.lines[flag], flag), err)
			}
		}
	}
	return nil
}

func findJob(a *cli.App, ctx context.Context, typed string) (string, error) {
	c, err := a.Connect()
	if err != nil {
		return "", err
	}
	return a.Find(ctx, c, typed)
}

func isArray(a *cli.App, ctx context.Context, typed string) (bool, error) {
	c, err := a.Connect()
	if err != nil {
		return false, err
	}
	id, err := a.Find(ctx, c, typed)
	if err != nil {
		return false, err
	}
	job, err := c.Session(ctx, id)
	return err == nil && job.Array != nil && !job.Array.Single, err
}

// forgotten says so where a command can only be a request of which -f was forgotten:
// a file that nobody could run, or, unless it stands after --, one that isn't there.
func forgotten(command []string, meant bool) error {
	if len(command) != 1 || !slices.Contains([]string{".yaml", ".yml", ".json", ".xml"}, filepath.Ext(command[0])) {
		return nil
	}
	name := command[0]
	switch file, err := os.Stat(name); {
	case err == nil && file.Mode().IsRegular() && file.Mode()&0o111 == 0:
		return cli.Usage("%s is a request, not a program to run: -f %s submits it", name, name)
	case errors.Is(err, fs.ErrNotExist) && !meant:
		return cli.Usage("there is no file %s here; submit a request with -f FILE, or run a program of that name with -- %s", name, name)
	}
	return nil
}

// prepare reads or builds the request. With --print-request it prints it, and returns nil.
func (q *Request) prepare(a *cli.App, cmd *cobra.Command, command []string) (*client.Request, error) {
	if err := q.checkQuoted(cmd, command); err != nil {
		return nil, err
	}
	command, err := q.script(a, cmd, command)
	if err != nil {
		return nil, err
	}
	if q.FlagsRead != nil {
		q.FlagsRead()
	}
	q.warnOfTimeout(a)
	req, err := q.Build(a, cmd, command)
	if err != nil {
		return nil, err
	}
	if q.Print {
		return nil, q.print(a, req)
	}
	return &req, nil
}

// print prints a request as it would be sent, or in the form that -o asks for.
func (q *Request) print(a *cli.App, req client.Request) error {
	if !a.ForPrograms() || req.Media.String() == "application/"+a.Output {
		_, err := a.Out.Write(req.Body)
		return err
	}
	document := new(ivoa.ExecutionRequest)
	if _, err := ivoa.Decode(req.Media, req.Body, ivoa.Limits{}, document); err != nil {
		return q.unfit(err)
	}
	return a.WriteIVOA(document)
}

// unfit names the file whose request is wrong.
func (q *Request) unfit(err error) error {
	if q.file == "" {
		return err
	}
	return fmt.Errorf("%s: %w", q.file, err)
}

// Ask sends the request. With --print-request it prints it, and returns nil.
func (q *Request) Ask(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*ivoa.OfferSet, error) {
	req, err := q.prepare(a, cmd, command)
	if err != nil || req == nil {
		return nil, err
	}
	if q.key != "" { // a script may have set it
		return nil, cli.Usage("--key and --pick can't be used together")
	}
	q.Estimate = q.Estimate || q.EstimatesArrays && q.Wish.IsArray()
	req.Estimate = q.Estimate
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	var set *ivoa.OfferSet
	err = q.askWithFallback(a, *req, func(req client.Request) (no bool, err error) {
		err = a.AwaitLookUp(ctx, func() (pending string, err error) {
			set, err = c.Ask(ctx, req)
			return client.Pending(err), err
		})
		return err == nil && set.Result == ivoa.No, err
	})
	if client.Unfit(err) {
		return nil, q.unfit(err)
	}
	if err != nil {
		return set, err
	}
	for _, offer := range set.Offers {
		if err := q.heeded(a, offer); err != nil {
			return set, err
		}
		remember(a, offer, q.sources)
	}
	if len(set.Offers) > 0 {
		q.tellOfSiteDirectory(a)
		printPayer(ctx, a, cmd)
	}
	return set, q.checkNotified(a, req, set.Offers...)
}

// NamesProgram reports whether the flags say what to run, without a command.
func (q *Request) NamesProgram() bool { return q.file != "" || q.Wish.Image != "" || q.Wish.Notebook }

var errTooOldForValues = errors.New("this node's release is too old for --values: ask another node")

// heeded reports an error if a node of an earlier release has ignored a part of the request.
func (q *Request) heeded(a *cli.App, s *ivoa.Session) error {
	if !s.Requeue && q.dropScriptsRequeue() {
		q.warn(a, notRequeued)
	}
	if flag := submit.Ignored(q.options, s); flag != "" {
		return fmt.Errorf("this node's release is too old for %s: ask another node", flag)
	}
	if s.Array != nil && len(q.Wish.Values) > 0 { // an older node takes a held array without them
		if timing, is := s.Array.Timing.(*ivoa.ArrayTiming); is && !timing.ByValue {
			return errTooOldForValues
		}
	}
	if site := s.Row().Site; len(q.sites) > 0 && (s.Array == nil && !slices.Contains(q.sites, site) || s.Array != nil && len(s.Array.Sites) == 0) {
		return errors.New("this node's release is too old for --site: ask another node")
	}
	if strings.Trim(q.Wish.GPUs, " 0") == "" && q.Wish.GPUModel == "" && len(q.Wish.Attributes) == 0 {
		return nil
	}
	if compute, is := s.Compute.(*ivoa.SimpleComputeResource); is && len(compute.Extras) > 0 {
		return nil
	}
	return errors.New("this node's release is too old for --gpus, --gpu-model and --attribute: ask another node")
}

// Take sends the request, and has the best offer accepted in the same step: so it needs none of
// the room that other people's open offers leave. With --print-request it prints the request,
// and returns nil. What is accepted while Ctrl-C is pressed is cancelled.
func (q *Request) Take(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*ivoa.Session, error) {
	req, err := q.prepare(a, cmd, command)
	if err != nil || req == nil {
		return nil, err
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	within, end := outlasting(ctx, hearing)
	defer end()
	var session *ivoa.Session
	err = q.askWithFallback(a, *req, func(req client.Request) (no bool, err error) {
		err = a.AwaitLookUp(ctx, func() (pending string, err error) {
			session, err = c.Direct(within, req)
			return client.Pending(err), err
		})
		_, no = errors.AsType[*client.Refused](err)
		return no && ctx.Err() == nil, err
	})
	switch {
	case within.Err() != nil && err != nil:
		return nil, fmt.Errorf("the node did not answer within %s of the interrupt, so the job may still run: check with `starling jobs`", hearing)
	case client.Unfit(err):
		return nil, q.unfit(err)
	case refusesKind(err, ivoa.KindValuesTiming):
		return nil, errTooOldForValues
	case refusesKind(err, ivoa.KindHeldTiming):
		return nil, errors.New("this node's release is too old for --hold: ask another node")
	case refusesKind(err, ivoa.KindPipelineTiming) && !a.ForPrograms():
		return nil, errors.New("this node's release is too old for --max-failures, --after-each, or --each with **, a list, thousands of files or several places: ask another node")
	case refusesKind(err, ivoa.KindRunsTiming) && !a.ForPrograms():
		return nil, errors.New("this node's release is too old for --each, --after-any and {index} in --data or --output: ask another node")
	case q.site != nil && len(q.Wish.Each) > 0 && refusesSecondVolume(err) && !a.ForPrograms():
		return nil, errors.New("this node's release is too old for --each over the files of --workdir: ask another node")
	case err != nil:
		return nil, err
	case session.Repeated && q.key != "": // it is an earlier command's, whatever this one has asked for
		cli.Say(a.Err, "nothing new was submitted: job %s has the key %s", session.UUID(), q.key)
		return session, nil
	case ctx.Err() != nil:
		within, end := context.WithTimeout(context.WithoutCancel(ctx), GivingBack)
		defer end()
		_, err := c.SetPhase(within, session.UUID(), ivoa.SessionCancelled)
		return nil, errors.Join(ctx.Err(), err)
	}
	if err := cmp.Or(q.heeded(a, session), q.checkNotified(a, req, session)); err != nil {
		if q.key != "" { // an older node doesn't say whether the job is an earlier command's
			return nil, fmt.Errorf("%w\njob %s has this key, and goes on", err, session.UUID())
		}
		_, failed := c.SetPhase(ctx, session.UUID(), ivoa.SessionCancelled)
		return nil, errors.Join(err, failed)
	}
	remember(a, session, q.sources)
	q.tellOfSiteDirectory(a)
	printPayer(ctx, a, cmd)
	return session, nil
}

// refusesKind reports whether an error is the NO of a node that doesn't know a kind.
func refusesKind(err error, kind string) bool {
	no, is := errors.AsType[*client.Refused](err)
	return is && no.Offers.Meta != nil && slices.ContainsFunc(no.Offers.Meta.Messages, func(m ivoa.Message) bool {
		return m.Kind == ivoa.MessageUnknownType && m.Values["kind"] == kind
	})
}

// refusesSecondVolume reports whether an error is a NO to a second volume at the working directory.
func refusesSecondVolume(err error) bool {
	no, is := errors.AsType[*client.Refused](err)
	return is && no.Offers.Meta != nil && slices.ContainsFunc(no.Offers.Meta.Messages, func(m ivoa.Message) bool {
		return m.Kind == ivoa.MessageDuplicateResource && m.Values["value"] == request.Workdir
	})
}

// hearing is how long after Ctrl-C the answer to a request is still waited for: without it,
// nobody would know which session to cancel.
const hearing = 30 * time.Second

// GivingBack bounds what is still done after Ctrl-C.
const GivingBack = 5 * time.Second

// outlasting returns a context that ends so much later than ctx: what has begun can still be
// heard of.
func outlasting(ctx context.Context, more time.Duration) (context.Context, context.CancelFunc) {
	longer, end := context.WithCancel(context.WithoutCancel(ctx))
	forget := context.AfterFunc(ctx, func() { time.AfterFunc(more, end) })
	return longer, func() { forget(); end() }
}

// isShellLine reports whether a word is a line for a shell, rather than the name of a file.
func isShellLine(word string) bool {
	if !strings.Contains(word, " ") || !strings.ContainsAny(word, "|;&<>") {
		return false
	}
	_, err := os.Stat(word)
	return err != nil
}
