package config

import "time"

// Slurm is how the executor works that runs sessions as jobs of a Slurm cluster. Its programs
// run as those of the process executor, as executor.process has it.
type Slurm struct {
	// A directory that this machine and those of the cluster have at the same path. Data,
	// results and what programs print lie there. Nothing else may use it.
	Directory string `key:"directory" example:"/shared/starling"`
	// The partition of all jobs. Default: Slurm's own.
	Partition string `key:"partition" example:"astro"`
	// The account of all jobs. Default: that of the user of this program.
	Account string `key:"account" example:"srcnet"`
	// The quality of service of all jobs. Default: that of the account.
	QOS string `key:"qos" example:"normal"`
	// The reservation in which all jobs run. Default: none.
	Reservation string `key:"reservation" example:"starling"`
	// Whether the partition or the reservation is for this executor alone. Then the start of a
	// session is promised; otherwise it is expected.
	Dedicated bool `key:"dedicated"`
	// Whether each hardware thread counts as a core. Default: a session gets whole cores.
	Threads bool `key:"threads"`
	// How often Slurm's commands are run in a minute, at most. Each session needs one sbatch.
	CallsPerMinute int `key:"callsPerMinute" min:"30" max:"1000000"`
	// The argument of sbatch that asks for GPUs; {gpus} is how many, with their model where
	// the user wants one.
	GPUs string `key:"gpus" example:"--gpus-per-node={gpus}"`
	// More arguments of sbatch.
	Arguments []string `key:"arguments" example:"[--constraint=infiniband]"`
	// What runs containers on the machines of the cluster. Default: nothing, and containers run
	// only if the machines stand for their images (executor.process.images).
	Containers string `key:"containers" oneof:"apptainer singularity podman charliecloud" example:"podman"`
	// Directories of the cluster's machines with images that users may name by their paths: SIF
	// files, or unpacked ones. It needs apptainer or singularity.
	ImageDirectories []string `key:"imageDirectories" example:"[/apps/images]"`
	// The networks in which the machines of the cluster have their addresses, if this node reaches
	// them. Users then reach the ports of programs and containers, such as notebooks, through the
	// node.
	Networks []string `key:"networks" example:"[10.20.0.0/16]"`
	// Whether the machines of the cluster have Jupyter, where notebooks.path says. With networks,
	// users can then open notebooks that name no image.
	Jupyter bool `key:"jupyter"`
	// Whether the machines of the cluster have the workflow engines of this machine, at the same
	// paths, and bubblewrap. Engines that send steps must also reach the node from there.
	Workflows bool `key:"workflows"`
	// Whether the machines of the cluster install users' Python requirements. They need bubblewrap,
	// the python3 of this machine, and a way to executor.python.index.
	Python bool `key:"python"`
	// Where starling is on the machines of the cluster. Default: this program copies itself
	// into the directory.
	Program string `key:"program" example:"/shared/bin/starling"`
	// Runs each job under its user's own login, in a copy of its files below this directory of hers.
	// It is for a separate executor whose node has localUsers. Default: all jobs have this program's user.
	UserDirectory string `key:"userDirectory" example:"/scratch/{login}/.starling"`
	// The path of slurm.conf, where Slurm's commands don't find it by themselves.
	Config string `key:"config" example:"/opt/slurm/etc/slurm.conf"`
	// How long output files are kept after the end of their session.
	OutputRetention time.Duration `key:"outputRetention" min:"1m" max:"87600h"`
}
