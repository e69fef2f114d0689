// Package batch runs attempts as jobs of a batch system: data are fetched into a directory
// that the system's machines share, a job is submitted that works there, and what it leaves is
// the session's output.
//
// Backend does what is the same for all systems: it notes a job before it is submitted, finds
// it again after a restart or a lost answer, asks how all jobs are with one question, says why
// they wait, collects what they print, ends them and removes them. A System is one of them:
// slurm, kubernetes and skaha.
//
// # How to write a System
//
// Its methods do one thing each, when they are called. They start no goroutines, keep nothing
// and try nothing twice: that is done here. They return when their context is done, an error
// where the system can't be reached, and take their time, up to a minute (Timing.Answer).
//
// Submit makes the system's job of a Job. The program is Job.Run.Executable, which the System
// parses; its data, storage and output lie in Job.Dir.Work(), by Job.Mounts; Job.Environment,
// StdinFile and Workdir say what else it finds. Errors are sorted: ErrRefused, ErrNotTaken, or
// any other, after which the job may be there. A job is submitted once more if List lacks it for
// Timing.Doubt. Where it may come to be there twice all the same, its script has to see to it
// that the program is run once: by making a directory, say, which only one can.
//
// List may be a little late. It must not leave out jobs for more than a moment, nor show them
// under another name. Jobs of other executors do no harm: names tell them apart.
//
// A program whose system doesn't say how it ended can have that written into a file of Job.Dir
// by the job's script, for End to read. Files of that directory which belong to one run have the
// job's name in theirs: a task has several runs.
//
// A System whose machines can't reach Job.Dir copies it, as a Carrier.
//
// To make it a backend of the command and of nodes, see CONTRIBUTING.md. Its tests run the suite
// of executortest.
package batch
