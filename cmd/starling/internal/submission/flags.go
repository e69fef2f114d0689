package submission

import (
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/submit"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/scheduling/placement"
)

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
	f.StringVar(&q.requirements, "requirements", "", "packages to install, as in requirements.txt or environment.yml\n"+
		"The file can also be pyproject.toml or uv.lock. The site keeps the packages for your later jobs. In the job, python3 has only these packages")
	f.BoolVar(&q.reinstall, "reinstall", false, "install the packages of --requirements anew, to get their newest versions")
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
	f.StringArrayVarP(&q.Wish.Env, "env", "e", nil, "set an environment variable for the job; NAME alone passes on the value that it has here")
	f.BoolVar(&q.stdin, "stdin", false, "send your standard input to the job's program. Without this flag, starling run normally doesn't send input that comes from a pipe")
	f.Float64Var(&q.Wish.MaxCost, "max-cost", 0, "the most that the job, or each run of an array, may cost (default: no limit)")
	q.notifyFlags(cmd)
	_ = cmd.MarkFlagFilename("file", "yaml", "yml", "json", "xml", "cwl", "smk")
	_ = cmd.MarkFlagFilename("params", "yaml", "yml", "json")
	_ = cmd.RegisterFlagCompletionFunc("priority", cobra.FixedCompletions([]string{"low", "normal", "urgent"}, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("placement", cobra.FixedCompletions(placement.Names(), cobra.ShellCompDirectiveNoFileComp))
}

// RunsFlags declares the flags that say how many runs an array has.
func (q *Request) RunsFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&q.Wish.UnlessExists, "unless-exists", "", "leave out each file or value whose product exists: 'home:products/{stem}.fits'\n"+
		"Also leave out those that an unfinished array of the same --name has. If nothing is new, nothing is submitted, and the exit status is 0")
	f.StringVar(&q.Wish.Array, "array", "", "run your program once for each index, such as 1-50, 0-100:10 or 1,5,9. With 1-50%4, at most four runs are active at a time")
	f.StringArrayVar(&q.Wish.Each, "each", nil, "run the command once per file: --each '*.fits'\n"+
		"FILES is a quoted pattern, a directory, a dataset, or @LIST, where LIST is a file that lists the files. In your program's arguments, {file} stands for each run's file. The flag can be repeated")
	f.Var(cli.Positive(&q.Wish.FilesPerRun), "files-per-run", "with --each, give each run up to N files that lie at one site. In your program's arguments, {files} stands for them (default: one file)")
	f.StringVar(&q.table, "table", "", "run the command once per row of a CSV or .xlsx file: --table targets.csv\n"+
		"The first line names the columns. In your program's arguments, {COLUMN} stands for each run's cell")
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
	if cmd.Flags().Changed("requirements") && q.requirements == "" {
		return cli.Usage("--requirements is empty; is a variable unset?")
	}
	if cmd.Flags().Changed("unless-exists") && !place.IsShort(q.Wish.UnlessExists) && !strings.Contains(q.Wish.UnlessExists, "://") {
		return cli.Usage("--unless-exists takes a place in a home or a store, such as 'home:products/{stem}.fits'; the node can't see your local files")
	}
	if q.reinstall && q.requirements == "" {
		return cli.Usage("--reinstall needs --requirements FILE")
	}
	if cmd.Flags().Changed("key") && strings.TrimSpace(q.key) == "" {
		return cli.Usage("--key is empty; is a variable unset?")
	}
	if err := q.checkMaxCost(cmd, "for no limit"); err != nil {
		return err
	}
	header := submit.Header(q.options)
	header[submit.SiteHeader], header[submit.RetryOnHeader] = q.sites, q.retryOn
	if q.options, err = submit.Parse(header); err != nil {
		return cli.Usage("%s", q.located(err))
	}
	return nil
}

// passVariables gives each --env NAME the value that it has here.
func (q *Request) passVariables(a *cli.App) error {
	for i, name := range q.Wish.Env {
		if name == "" || strings.Contains(name, "=") {
			continue
		}
		all := a.Environ()
		at := slices.IndexFunc(all, func(variable string) bool { return strings.HasPrefix(variable, name+"=") })
		if at < 0 {
			return cli.Usage("--env: %q is not NAME=VALUE, and no variable of that name is exported here", name)
		}
		q.Wish.Env[i] = all[at]
	}
	return nil
}

func (q *Request) checkMaxCost(cmd *cobra.Command, without string) error {
	if cmd.Flags().Changed("max-cost") && (q.Wish.MaxCost <= 0 || math.IsNaN(q.Wish.MaxCost) || math.IsInf(q.Wish.MaxCost, 1)) {
		return cli.Usage("--max-cost: %v is not a valid cost; leave it out %s", q.Wish.MaxCost, without)
	}
	return nil
}
