package despatch

import "time"

// Registration says who an executor is and what it can do. It is sent to
// register, and again to say that something has changed, or where no poll or
// report has told the node of the executor within Registered.RenewSeconds.
type Registration struct {
	// Name is unique at the node; registering it again renews it.
	Name string `json:"name"`
	// Instance tells apart executors that have the same name: any text that each keeps
	// over its restarts. Without it, they are taken for one.
	Instance string `json:"instance,omitempty"`
	// Kinds are the URIs of everything the executor can deal with: kinds of
	// executable, kinds of data resource that it can stage, KindKeptStorage,
	// KindDataToken and KindChecksums.
	Kinds []string `json:"kinds"`
	// Schemes are the URL schemes from which it stages simple data resources.
	Schemes []string `json:"schemes,omitempty"`
	// InPlace are the directories of the site's file system from which it mounts data read-only: see
	// InPlace. It needs KindListing, too.
	InPlace []string `json:"inPlace,omitempty"`
	// Shared says that it works in the site's shared directory: see Despatch.Shared.
	Shared *Shared `json:"shared,omitempty"`
	// Outage is Shared.Outage for an executor whose jobs work in a directory of its own.
	Outage string `json:"outage,omitempty"`
	// Live are the directories whose homes and stores it mounts live: the shared one, and those of stores. KindLive
	// stands for all.
	Live []string `json:"live,omitempty"`
	// MountsByName says that its container runtime takes paths, and would follow a link that a job has put there.
	MountsByName bool `json:"mountsByName,omitzero"`
	// Engines are the workflow engines of its machines, the preferred first. A node that can use one adds the kind of
	// workflows to Kinds: an earlier release would take that kind to mean its own engines.
	Engines []Engine `json:"engines,omitempty"`
	// Jupyter goes with KindPorts and the kind of notebooks. The notebook's token is then among Run.Secrets.
	Jupyter *Jupyter `json:"jupyter,omitzero"`
	// MaxFileBytes is the largest file that it fetches, and MaxFileSeconds how long one may take; 0: no
	// limit. What is past them is refused at the ask.
	MaxFileBytes   int64 `json:"maxFileBytes,omitzero"`
	MaxFileSeconds int64 `json:"maxFileSeconds,omitzero"`
	// Images are patterns of the names of images for which the executor's machine stands: it
	// runs their containers' commands itself. An executor with a container engine has the
	// kind of containers instead. In a pattern * stands for any characters.
	Images []string `json:"images,omitempty"`
	// ListedImages narrows Images to exactly these, by their full names and digests:
	// "host/a/b:1@sha256:…". Requests that name a digest can run there if it is listed.
	ListedImages []string `json:"listedImages,omitempty"`
	// ImageDirectories are where its machines have images that sessions may run: see KindSIF.
	ImageDirectories []string `json:"imageDirectories,omitempty"`
	// Capacity is all that it can give at one time.
	Capacity Capacity `json:"capacity"`
	// Machines are the sizes of its machines, where the capacity is that of several: one of
	// them has to hold a session. Of those that have no more than another, none is needed.
	// None at all means that one session can have all of the capacity.
	Machines []Capacity `json:"machines,omitempty"`
	// AwayMachines are the sizes of those that are out of service for now. Accepted sessions that need one wait for it.
	AwayMachines []Capacity `json:"awayMachines,omitempty"`
	// Fabric is set by an executor that runs sessions on several machines.
	Fabric *Fabric `json:"fabric,omitempty"`
	// NoFabric says, for users who ask for several machines, why it can never run such sessions.
	NoFabric string `json:"noFabric,omitempty"`
	// NoRequirements says, for users who name Python packages, why it lacks KindRequirements.
	NoRequirements string `json:"noRequirements,omitempty"`
	// InstallerFault says that this is a fault for its operators to mend, and no choice of theirs.
	InstallerFault bool `json:"installerFault,omitzero"`
	// NoUV and NoConda say likewise why it lacks KindUV and KindConda.
	NoUV    string `json:"noUV,omitempty"`
	NoConda string `json:"noConda,omitempty"`
	// Windows are the times in which it works; none means always.
	Windows []Window `json:"windows,omitempty"`
	// Expected is what it expects to have free, where others use its machines too: from
	// each instant until the next, and from the last on. What the work of this node takes
	// there counts as free. Offers there say that their start is expected, not promised. None means that all of the capacity is its own.
	Expected []Level `json:"expected,omitempty"`
	// Estimates says that it tells the node when jobs would start: see Client.Estimate.
	Estimates bool `json:"estimates,omitzero"`
	// MaxWalltimeSeconds is the most time that a session can have; 0: any.
	MaxWalltimeSeconds int64 `json:"maxWalltimeSeconds,omitzero"`
	// Attributes describe its machines by name: "gpu-model": ["NVIDIA A100"], "instrument":
	// ["IO:O"]. Users ask for a part of a value, in any case of letters, and get no other
	// machine. Of several values of one name each must be there for the asking:
	// Despatch.Attributes says which are wanted. Register an executor for each where they
	// aren't.
	Attributes map[string][]string `json:"attributes,omitempty"`
	// Simulated marks an executor that runs nothing. It is offered work only of
	// kinds that no other executor of the pool takes, and every offer says so.
	Simulated bool `json:"simulated,omitzero"`
	// Elsewhere says that the work is done on other machines than the executor's own, such as
	// a batch system's. A built-in executor shares nothing with the others of its node then.
	Elsewhere bool `json:"elsewhere,omitzero"`
	// OtherPaths says that programs don't find their volumes at the paths where they are
	// mounted, only by STARLING_INPUT and STARLING_OUTPUT; offers say so.
	OtherPaths bool `json:"otherPaths,omitzero"`
	// Checkpoints says that it saves and restores checkpoints: see Checkpoint. A session that has one goes to
	// no other executor.
	Checkpoints bool `json:"checkpoints,omitzero"`
	// Shells says that it runs commands inside running jobs for their owners: see UpdatesAnswer.Shells.
	Shells bool `json:"shells,omitzero"`
	// ConfirmsWalltime says that a job can have more time only if its batch system agrees: see UpdatesAnswer.ProposedSeconds.
	ConfirmsWalltime bool `json:"confirmsWalltime,omitzero"`
	// EnforcesWalltime says that it ends programs at their time limit itself, and may suspend them before. The node then
	// stops no running program by its own clock.
	EnforcesWalltime bool `json:"enforcesWalltime,omitzero"`
	// SetsUp says that it reports each program's start, and that a log line or a progress before that means a set-up,
	// such as the pull of an image. The job's time doesn't run meanwhile.
	SetsUp bool `json:"setsUp,omitzero"`
	// Origins are all that its connectors may ever lead to: addresses or
	// networks, with or without a port ("172.18.0.0/16", "172.18.0.2:8888",
	// "[fd00::]/64:8888"). None means that it has no connectors. An executor that
	// isn't built in may register what the node's configuration admits
	// (connect.networks).
	Origins []string `json:"origins,omitempty"`
	// Trouble says, for the node's operators, why work waits at the executor for now, or may fail there, in a line
	// of at most 500 bytes. Work is given to it all the same.
	Trouble string `json:"trouble,omitempty"`
	// Faults say what its operators have left out in setting it up, a line for each. Anybody can read them.
	Faults []string `json:"faults,omitempty"`
	// LeaseSeconds is the lease it would like, 0 for the node's own; the node
	// grants it within the bounds sessions.leaseMin and sessions.leaseMax.
	LeaseSeconds int `json:"leaseSeconds,omitzero"`
	// Holding lists the historyRefs of the attempts that it has taken up, in the
	// first registration of an executor's life and after a request for work whose
	// answer got lost. What else was despatched to it is lost, and the node needn't
	// wait for the lease to end; only for half of it if there is no Instance, since another
	// of the same name may have it. Nil says nothing about attempts; empty says that
	// there are none.
	Holding []string `json:"holding,omitzero"`
	// Protocol is the newest version of this protocol that the executor speaks; 0 is 1.
	Protocol int `json:"protocol,omitzero"`
}

// MaxListedImages bounds Registration.ListedImages.
const MaxListedImages = 4000

// Protocol is the version of the protocol that this package speaks. Whatever a version
// adds may be left out, and is ignored by nodes and executors of an earlier one:
//
//	1  the first release
//	2  Registration.Protocol, Stop.Deadline, Poll.Holding, archives of files
//	3  Updates.WalltimeSeconds and UpdatesAnswer.WalltimeSeconds: an executor that registers
//	   it gives a program that runs more time when the node says so
//	4  Completion.Manifest and Despatch.Delivered
const Protocol = 4

// ProtocolLonger is the version from which on executors give more time to what runs.
const ProtocolLonger = 3

// Registered answers a Registration.
type Registered struct {
	UUID string `json:"uuid"`
	// RenewSeconds is how often the node wants to hear of the executor. One that
	// it has not heard of for three times as long counts as gone.
	RenewSeconds int `json:"renewSeconds"`
	// Messages say what of the registration the node doesn't act on, and why.
	Messages []string `json:"messages,omitempty"`
	// Estimates says that the node wants those that the registration offers.
	Estimates bool `json:"estimates,omitzero"`
	// Protocol is the newest version that the node speaks; 0 is 1.
	Protocol int `json:"protocol,omitzero"`
}

// Poll is what a request for work may say. An empty body says nothing.
type Poll struct {
	// Holding lists the historyRefs of all attempts that the executor has, for one that
	// has a single request for work open at a time. What else was despatched to it is
	// lost, and is done again as soon as of a Registration. The answer names, in
	// UnwantedHeader, those of the list that are to be stopped: they were cancelled, or
	// taken for lost. Nil says nothing; empty says that there are none.
	Holding []string `json:"holding,omitzero"`
}

// UnwantedHeader names the attempts of a Poll that are to be stopped, with commas.
const UnwantedHeader = "Starling-Unwanted"

// Level is what is free from an instant on.
type Level struct {
	From time.Time `json:"from"`
	Free Capacity  `json:"free"`
}

// Capacity is an amount of every resource that is booked.
type Capacity struct {
	Cores   int64 `json:"cores"`
	Memory  int64 `json:"memory"`  // GiB
	Storage int64 `json:"storage"` // GiB
	GPUs    int64 `json:"gpus"`
}

// Window is a time in which an executor works, from Start up to but not
// including End.
type Window struct {
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
}
