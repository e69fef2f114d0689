package ivoa

// PathQueue is the path of the updates that change a session's place in the queue. It is ours.
const PathQueue = "/queue"

// QueueChange is a value of such an update.
type QueueChange string

// The changes.
const (
	QueueHold    QueueChange = "HOLD"    // the session doesn't start until it is released
	QueueRelease QueueChange = "RELEASE" // it waits in the queue again
	QueueFront   QueueChange = "FRONT"   // it goes before all but urgent jobs
)

// ChangeQueue is the update that holds a session, releases it, or moves it to the front.
func ChangeQueue(change QueueChange) *EnumValueUpdate {
	return &EnumValueUpdate{Target: Target{Kind: KindEnumValueUpdate, Path: PathQueue}, Value: string(change)}
}

// SiteList has one report for each site. Messages name the sites that are missing, and why.
type SiteList[T any] struct {
	Sites    []T       `json:"sites"`
	Messages []Message `json:"messages,omitempty"`
}

// SiteQueue is what waits at one site.
type SiteQueue struct {
	Site string `json:"site"`
	// The counts are of all users' jobs. Reserved counts those with a slot.
	Running  int `json:"running"`
	Reserved int `json:"reserved"`
	Queued   int `json:"queued"`
	Held     int `json:"held"`
	// PendingRuns counts the runs that this site's arrays have yet to submit, to whichever site.
	PendingRuns int `json:"pendingRuns,omitzero"`
	// Jobs are the first that the caller may see: those with a slot by their start, the queue in order, then held ones.
	Jobs []WaitingJob `json:"jobs"`
	// More counts the further jobs that the caller may see.
	More int `json:"more"`
}

// WaitingJob is a session that no executor has yet.
type WaitingJob struct {
	UUID     string `json:"uuid"`
	Name     string `json:"name,omitempty"`
	Summary  string `json:"summary,omitempty"` // what it runs
	User     string `json:"user"`
	UserName string `json:"userName,omitempty"` // for people to read
	Priority string `json:"priority,omitempty"` // absent if it is normal
	Cores    int64  `json:"cores"`
	Memory   int64  `json:"memory"` // GiB
	GPUs     int64  `json:"gpus,omitzero"`
	// Position is its place in the queue, from 1. Jobs with a slot and held jobs have none.
	Position int  `json:"position,omitzero"`
	Start    Time `json:"start,omitzero"` // absent if nothing can be said
	// Reserved says that the start is promised. Otherwise it is an estimate.
	Reserved bool   `json:"reserved"`
	Reason   string `json:"reason"`
}

// SiteShares is how one site is shared.
type SiteShares struct {
	Site     string `json:"site"`
	HalfLife string `json:"halfLife"` // of usage, as an ISO 8601 duration
	// Accounts are the first that the caller may see. Each is followed by its children, the best ranked first.
	Accounts []AccountShare `json:"accounts"`
	// More counts the further accounts that the caller may see.
	More int `json:"more"`
}

// AccountShare compares an owner's usage with its share.
type AccountShare struct {
	// Path leads from the top of the tree to the owner: "proposal:P-7", "user:alice".
	Path   []string `json:"path"`
	Weight float64  `json:"weight"`
	// Share is the part of the site that the owner gets if all accounts have jobs waiting, and Used its part of all usage.
	Share float64 `json:"share"`
	Used  float64 `json:"used"`
	// The usage is decayed, and of all sites.
	CoreHours      float64 `json:"coreHours"`
	MemoryGiBHours float64 `json:"memoryGiBHours"`
	GPUHours       float64 `json:"gpuHours"`
	// Rank is its place in the order, from 1, among the Siblings that have the same parent, itself included.
	Rank     int `json:"rank"`
	Siblings int `json:"siblings"`
	// RunningCores and Queued are of this site.
	RunningCores int64 `json:"runningCores"`
	Queued       int   `json:"queued"`
}
