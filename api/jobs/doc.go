// Package jobs is the jobs API of SRCNet's computing broker, as its two clients use it, on top of
// a node's sessions. A job is a session whose executable is an [ivoa.Task] with one step. This package
// translates and stores nothing: a job_id is a label of the task, and is looked up at all sites.
package jobs
