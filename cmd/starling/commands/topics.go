package commands

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/display"
)

// A topic is a group of flags in the help of the commands that describe a job.
type topic struct {
	title string
	// flags are separated by spaces. NAME=VALUE also says what the help calls the flag's value.
	flags string
}

// commonFlags fit one screen, with the first line of each flag's usage.
const commonFlags = "name=NAME image=IMAGE cores=N memory=SIZE gpus=N for=TIME data=SOURCE workdir=DIR download=DIR each=FILES " +
	"detach estimate tty config=FILE as=USER"

// topics hold each of those commands' flags once. Scripts look for the title "Flags".
var topics = []topic{
	{"Flags", commonFlags},
	{"Policy check", "groups=NAMES issuer=URL at=TIME"},
	{"More resources", "storage=SIZE gpu-model=MODEL attribute=KEY=VALUE"},
	{"Site, start and cost", "site=NAMES start=TIME priority=LEVEL max-cost=AMOUNT placement=RULE pick=OFFER"},
	{"Input and results", "env=NAME=VALUE stdin script-only requirements=FILE reinstall output=DIR sync crate share"},
	{"Arrays and dependencies", "array=INDICES values=LIST table=FILE files-per-run=N unless-exists=PRODUCT max-failures=N after=JOBS after-any=JOBS after-each=ARRAYS fresh-workdir"},
	{"Several machines", "machines=N mpi dask ranks=N"},
	{"Restarts", "retries=N retry-on=STATUSES retry-with-more=N requeue no-restart key=TEXT"},
	{"Request files and workflows", "file=FILE params=FILE engine=NAME resume=JOB print-request"},
	{"Notebooks", "notebook idle=TIME"},
	{"Messages", "notify=ADDRESS notify-on=EVENTS quiet verbose help"},
}

// hasTopics reports whether a command takes all the flags of a job, which are too many for one list.
func hasTopics(cmd *cobra.Command) bool { return cmd.Flags().Lookup("placement") != nil }

// flagHelp lists a command's own flags under their titles.
func flagHelp(cmd *cobra.Command, width int) string {
	flags := cmd.LocalFlags()
	if !flags.HasAvailableFlags() {
		return ""
	}
	if !hasTopics(cmd) {
		return "Flags:\n" + flagUsages(flags, width)
	}
	var sections []string
	for _, t := range topics {
		if list := listFlags(flags, t.flags, width, true); list != "" {
			sections = append(sections, t.title+":\n"+list)
		}
	}
	return strings.Join(sections, "\n")
}

// listFlags describes the flags of a topic that are in the set. Details are the lines of a usage after the first.
func listFlags(set *pflag.FlagSet, names string, width int, details bool) string {
	var labels, usages []string
	indent := 0
	for entry := range strings.FieldsSeq(names) {
		name, value, _ := strings.Cut(entry, "=")
		f := set.Lookup(name)
		if f == nil || f.Hidden {
			continue
		}
		short := ""
		if f.Shorthand != "" {
			short = "-" + f.Shorthand + ","
		}
		label := fmt.Sprintf("  %3s --%s  ", short, strings.TrimSpace(name+" "+value))
		labels, usages = append(labels, label), append(usages, f.Usage)
		indent = max(indent, len(label))
	}
	var list strings.Builder
	for i, label := range labels {
		paragraphs := strings.Split(usages[i], "\n")
		if !details {
			paragraphs = paragraphs[:1]
		}
		for _, paragraph := range paragraphs {
			for _, line := range display.Fold(paragraph, width-indent) {
				fmt.Fprintf(&list, "%-*s%s\n", indent, label, line)
				label = ""
			}
		}
	}
	return list.String()
}
