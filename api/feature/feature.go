// Package feature is the table of what a federation can use only after an upgrade is finalised. Until then a node of an
// older release may read a job or a command, as a peer or after a rollback, and would drop what it doesn't know.
//
// Nodes ask with site.Node.Enabled and site.Node.Require. The versions of the commands themselves are in accounting.
package feature

// A Feature is the first version of the log's commands whose nodes all have it. A released value never changes.
type Feature int

// Always is what needs no finalised upgrade.
const Always Feature = 1

// Version 5.
const (
	Approvals    Feature = 5 // orders of two sites
	Brokers      Feature = 5 // offers of brokers of other makes
	Closing      Feature = 5 // closed periods, and the expiry of audit records
	Custody      Feature = 5 // jobs in the record, which can move between sites
	Disputes     Feature = 5
	Pledges      Feature = 5
	RunInputs    Feature = 5 // --each, --after-any and rerun --failed
	SiteAccounts Feature = 5 // senders of commands, and tariffs in the record
)

// Version 6.
const (
	ArrayRules      Feature = 6 // --max-failures, run-by-run dependencies, and the newer forms of --each
	Changes         Feature = 6 // changing a job that waits
	Crate           Feature = 6
	DeferredJobs    Feature = 6 // jobs that are placed later: waiting or held
	FreeTextErasure Feature = 6
	Grants          Feature = 6 // for the stores of other sites
	LargeArrays     Feature = 6
	Layers          Feature = 6 // inherited working directories
	Outcomes        Feature = 6 // of ended jobs, in the record
	PendingRuns     Feature = 6 // runs with ids before they are submitted, in any order
	Proofs          Feature = 6 // of roles, through another node
	Requeue         Feature = 6
	RetryWithMore   Feature = 6
	Witnesses       Feature = 6 // one site's word no longer makes another silent
)

// Version 7.
const (
	AutomaticOffers Feature = 7 // offers for runs, steps and moves don't count as their user's open offers
	Readers         Feature = 7 // the record says which results each job reads
	StepTokens      Feature = 7 // a peer confines an engine that asks with its user's exchanged token
)

// Version 8.
const (
	Basis Feature = 8 // the record says when each attempt began, and how large it was
)

// Version 9.
const (
	SingleRunsRepeated Feature = 9 // rerun --failed repeats a run whose results are gone without the others of its site
	MovingCostLimits   Feature = 9 // a move converts a cost limit, and counts what extensions have added to it
	MemberLimits       Feature = 9 // a member's limit within a proposal
	AllocationTables   Feature = 9 // allocations that state a total, and many at once
	Retries            Feature = 9 // a program that fails is run again
	ArrayValues        Feature = 9 // an array has a run for each of some values
	FileGroups         Feature = 9 // a run of an array has several files
	Requirements       Feature = 9 // a site installs a job's Python packages
	StuckJobs          Feature = 9 // a job that has lost its site can be blocked
)

// Version 10.
const (
	GrantStates    Feature = 10 // a grant can be stopped, and withdrawn when it is used
	RequiredGrants Feature = 10 // the sites can agree that a proposal's jobs need a grant
	Investigators  Feature = 10 // a proposal is labelled with its investigator
	Products       Feature = 10 // an array leaves out the files and values whose products exist
	Tables         Feature = 10 // an array has a run for each row of a table
	Installations  Feature = 10 // requirements with files, constraints, uv or conda, and --reinstall
	NewCostLimits  Feature = 10 // change --max-cost of an array
)

// In reports whether a log of a version has the feature.
func (f Feature) In(version int) bool { return version >= int(f) }
