package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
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
)

// Request is one request, as it is typed.
type Request struct {
	// Estimate has Ask ask only for starts and prices.
	Estimate bool
	// EstimatesArrays sets Estimate if the request is for an array, which has no offers.
	EstimatesArrays bool
	// Offline and ForOther say that the request is only judged: without a node, or for another user. Whether a script's
	// --account is one of the user's proposals is then unknown.
	Offline, ForOther bool
	file              string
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
	// table is the file that Wish.Values and Wish.Columns are read from.
	table string
	// requirements is the file that Wish.Software is read from.
	requirements string
	reinstall    bool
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

// Build reads or builds the request, and adds the options that are sent as headers.
func (q *Request) Build(a *cli.App, cmd *cobra.Command, command []string) (client.Request, error) {
	if err := q.checkOptions(cmd); err != nil {
		return client.Request{}, err
	}
	if err := q.findSiteDirectory(cmd.Context(), a); err != nil {
		return client.Request{}, err
	}
	if err := q.site.checkPayer(cmd.Context()); err != nil {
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
		if err := q.passVariables(a); err != nil {
			return client.Request{}, err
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
		q.warnOfValues(a.Getenv("HOME"))
		if err := q.takeTable(cmd, a.Getenv("HOME")); err != nil {
			return client.Request{}, cli.Usage("%s", q.located(fmt.Errorf("--table: %w", err)))
		}
		if err := q.takeRequirements(a.Getenv("HOME")); err != nil {
			return client.Request{}, cli.Usage("%s", q.located(fmt.Errorf("--requirements: %w", err)))
		}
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
		if q.Offline {
			q.Wish.Send = pretendToSend
		}
		if q.stdin {
			q.Wish.Stdin = a.In
		}
		if q.Wish.Stdin == nil && !q.Wish.Notebook && isUnreadPipe(a.In) {
			q.warn(a, "the standard input is a pipe, and is not sent: --stdin sends it to the program; < /dev/null silences this message")
		}
		q.warnOfIdleShell(a)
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
	for _, name := range []string{"name", "image", "cores", "memory", "machines", "mpi", "dask", "ranks", "gpus", "gpu-model", "attribute", "storage", "for", "start", "data", "workdir", "script-only", "output", "env", "max-cost", "notify", "notify-on", "array", "each", "files-per-run", "values", "table", "unless-exists", "requirements", "max-failures", "after", "after-any", "after-each", "notebook", "idle", "stdin"} {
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
		Connect: a.Connect, Tell: say, Warn: say, Line: a.NewProgress(),
	}
}

// pretendToSend makes up the locations of uploads, since a policy doesn't look into files.
func pretendToSend(_ context.Context, parcels []upload.Parcel) (locations []ivoa.Location, _ error) {
	for i, p := range parcels {
		locations = append(locations, ivoa.SentFile{Node: "offline", SHA256: fmt.Sprintf("%064x", i), Name: p.Name}.Location())
	}
	return locations, nil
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

// ReadFlags takes the flags that a job script sets, and returns the command that runs it.
func (q *Request) ReadFlags(a *cli.App, cmd *cobra.Command, command []string) ([]string, error) {
	if err := q.checkQuoted(cmd, command); err != nil {
		return nil, err
	}
	command, err := q.script(a, cmd, command)
	if err == nil && q.FlagsRead != nil {
		q.FlagsRead()
	}
	return command, err
}

// repeated returns the job that has the key already, or nil.
func (q *Request) repeated(ctx context.Context, a *cli.App) *ivoa.Session {
	if strings.TrimSpace(q.key) == "" || q.Print {
		return nil
	}
	c, err := a.Connect()
	if err != nil { // the submission reports it
		return nil
	}
	return c.Submitted(ctx, q.key)
}

func (q *Request) tellRepeated(a *cli.App, session *ivoa.Session) {
	cli.Say(a.Err, "nothing new was submitted: job %s has the key %s", session.UUID(), q.key)
}

// prepare reads or builds the request. With --print-request it prints it, and returns nil.
func (q *Request) prepare(a *cli.App, cmd *cobra.Command, command []string) (*client.Request, error) {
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
	command, err := q.ReadFlags(a, cmd, command)
	if err != nil {
		return nil, err
	}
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

var (
	errTooOldForValues   = errors.New("this node's release is too old for --values and --files-per-run: ask another node")
	errTooOldForProducts = errors.New("this node's release is too old for --unless-exists and --table: ask another node")
)

// heeded reports an error if a node of an earlier release has ignored a part of the request.
func (q *Request) heeded(a *cli.App, s *ivoa.Session) error {
	if !s.Requeue && q.dropScriptsRequeue() {
		q.warn(a, notRequeued)
	}
	if flag := submit.Ignored(q.options, s); flag != "" {
		return fmt.Errorf("this node's release is too old for %s: ask another node", flag)
	}
	if s.Array != nil { // an older node takes a held array without values or groups
		timing, is := s.Array.Timing.(*ivoa.ArrayTiming)
		if is && (len(q.Wish.Values) > 0 && !timing.ByValue || q.Wish.FilesPerRun > 0 && timing.FilesPerRun == 0) {
			return errTooOldForValues
		}
		if is && (q.Wish.UnlessExists != "" && timing.UnlessExists.IsZero() || len(timing.Columns) < len(q.Wish.Columns)) {
			return errTooOldForProducts
		}
	}
	if q.dropsSoftware(s) {
		return errors.New("this node's release is too old for these --requirements, or for --reinstall: ask another node")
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
// and returns nil, as it does if nothing is new. What is accepted while Ctrl-C is pressed is cancelled.
func (q *Request) Take(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string) (*ivoa.Session, error) {
	command, err := q.ReadFlags(a, cmd, command)
	if earlier := q.repeated(ctx, a); earlier != nil { // its script and its inputs may be gone by now
		q.tellRepeated(a, earlier)
		return earlier, nil
	}
	if err != nil {
		return nil, err
	}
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
	switch _, isNothingNew := errors.AsType[ivoa.LeftOut](err); {
	case isNothingNew:
		cli.Say(a.Err, "%v", err)
		return nil, nil
	case within.Err() != nil && err != nil:
		return nil, fmt.Errorf("the node did not answer within %s of the interrupt, so the job may still run: check with `starling jobs`", hearing)
	case client.Unfit(err):
		return nil, q.unfit(err)
	case refusesKind(err, ivoa.KindValuesTiming), refusesKind(err, ivoa.KindGroupsTiming):
		return nil, errTooOldForValues
	case refusesKind(err, ivoa.KindProductsTiming):
		return nil, errTooOldForProducts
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
		q.tellRepeated(a, session)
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
	tellLeftOut(a, session)
	q.tellOfSiteDirectory(a)
	printPayer(ctx, a, cmd)
	return session, nil
}

func tellLeftOut(a *cli.App, array *ivoa.Session) {
	for _, m := range array.NeedMeta().Messages {
		if m.Kind == ivoa.MessageLeftOut {
			cli.Say(a.Err, "%s", m.Text)
		}
	}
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
