// Package commands puts the commands of starling together, and turns their errors into exit statuses.
package commands

import (
	"slices"

	"github.com/spf13/cobra"

	"starling/cmd/starling/files"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/spreadsheet"
	"starling/cmd/starling/record"
	"starling/cmd/starling/sessions"
)

// Light returns the small program's command for a command line, or nil if that needs the whole program.
func Light(a *cli.App, args []string) *cobra.Command {
	root := newRoot(a, typed(args))
	root.CompletionOptions.DisableDefaultCmd = true // the whole program has it
	cmd, _, err := root.Find(args)
	if err != nil || cmd == root || readsWorkbook(cmd, args) {
		return nil
	}
	return root
}

// readsWorkbook may also be true for a job's own argument, which only costs time.
func readsWorkbook(cmd *cobra.Command, args []string) bool {
	return (cmd.Name() == "allocate" || cmd.Flags().Lookup("table") != nil) && slices.ContainsFunc(args, spreadsheet.IsWorkbook)
}

// typed is the command that a command line begins with; all, where it begins with something else.
// To make all of them would take longer than most need for their work.
func typed(args []string) []command {
	for i, c := range light {
		if len(args) > 0 && args[0] == c.name {
			return light[i : i+1]
		}
	}
	return light
}

// newRoot returns the program's command, with some others below it.
func newRoot(a *cli.App, commands []command) *cobra.Command {
	root := &cobra.Command{
		Use:   "starling",
		Short: "Run programs at the best site of a federation",
		Long: `Starling runs your programs at the sites of a federation. It shows where and when
a program can run, and what that costs. Accept an offer to run the program.

  starling run -- echo hello        run a command at the best site
  starling run --notebook           open a Jupyter notebook there
  starling serve --dev              start a node on this machine, to try it out`,
		Version:           cli.Version(),
		SilenceErrors:     true,
		SilenceUsage:      true,
		PersistentPreRunE: a.Begin,
	}
	a.Flags(root)
	root.SetFlagErrorFunc(cli.FlagErrorOf)
	fitHelp(root, a)

	root.AddGroup(
		&cobra.Group{ID: groupRun, Title: "Run something:"},
		&cobra.Group{ID: groupSession, Title: "Jobs:"},
		&cobra.Group{ID: groupFiles, Title: "Files in homes and stores:"},
		&cobra.Group{ID: groupLogin, Title: "Login:"},
		&cobra.Group{ID: groupRecord, Title: "History and costs:"},
		&cobra.Group{ID: groupLedger, Title: "For operators and accountants:"},
		&cobra.Group{ID: groupNode, Title: "A node:"},
	)
	for _, c := range commands {
		add(root, c.group, c.make(a))
	}
	return root
}

// add adds commands to a group of the program's.
func add(root *cobra.Command, group string, commands ...*cobra.Command) {
	for _, c := range commands {
		c.GroupID = group
		root.AddCommand(c)
	}
}

// command is one that can be made by its name.
type command struct {
	name, group string
	make        func(*cli.App) *cobra.Command
}

// light are the commands that the small program has, too.
var light = []command{
	{"run", groupRun, sessions.NewRun},
	{"rerun", groupRun, sessions.NewRerun},
	{"exec", groupRun, sessions.NewExec},
	{sessions.CWLRunner, groupRun, sessions.NewCWLRunner},
	{sessions.Sbatch, groupRun, sessions.NewSbatch},
	{"offers", groupRun, sessions.NewOffers},
	{"accept", groupRun, sessions.NewAccept},
	{"reject", groupRun, sessions.NewReject},

	{"watch", groupSession, sessions.NewWatch},
	{"wait", groupSession, sessions.NewWait},
	{"change", groupSession, sessions.NewChange},
	{"extend", groupSession, sessions.NewExtend},
	{"cancel", groupSession, sessions.NewCancel},
	{"hold", groupSession, sessions.NewHold},
	{"release", groupSession, sessions.NewRelease},
	{"front", groupSession, sessions.NewFront},
	{"share", groupSession, sessions.NewShare},
	{"unshare", groupSession, sessions.NewUnshare},
	{"logs", groupSession, sessions.NewLogs},
	{"files", groupSession, sessions.NewFiles},
	{"provenance", groupSession, sessions.NewProvenance},
	{"sync", groupSession, sessions.NewSync},
	{"send", groupSession, sessions.NewSend},
	{"uploads", groupSession, sessions.NewUploads},
	{"shell", groupSession, sessions.NewShell},
	{"connect", groupSession, sessions.NewConnect},
	{"jobs", groupSession, sessions.NewJobs},
	{"queue", groupSession, sessions.NewQueue},
	{"shares", groupSession, sessions.NewShares},
	{"explain", groupSession, sessions.NewExplain},

	{"ls", groupFiles, files.NewLs},
	{"cp", groupFiles, files.NewCp},
	{"mv", groupFiles, files.NewMv},
	{"rm", groupFiles, files.NewRm},

	{"history", groupRecord, record.NewHistory},
	{"statement", groupRecord, record.NewStatement},
	{"report", groupRecord, record.NewReport},
	{"budgets", groupRecord, record.NewBudgets},
	{"charges", groupRecord, record.NewCharges},
	{"limit", groupRecord, record.NewLimit},
	{"dispute", groupRecord, record.NewDispute},
	{"disputes", groupRecord, record.NewDisputes},
	{"accounts", groupRecord, record.NewAccounts},
	{"audit", groupRecord, record.NewAudit},

	{"allocate", groupLedger, record.NewAllocate},
	{"correct", groupLedger, record.NewCorrect},
	{"refund", groupLedger, record.NewRefund},
	{"discount", groupLedger, record.NewDiscount},
	{"erase", groupLedger, record.NewErase},
	{"pledge", groupLedger, record.NewPledge},
	{"enrol", groupLedger, record.NewEnrol},
	{"rates", groupLedger, record.NewRates},
	{"grantors", groupLedger, record.NewGrantors},
	{"approvals", groupLedger, record.NewApprovals},

	{"version", "", newVersion},
}

const (
	groupRun     = "run"
	groupSession = "session"
	groupFiles   = "files"
	groupLogin   = "login"
	groupRecord  = "record"
	groupLedger  = "ledger"
	groupNode    = "node"
)
