package kube

import (
	"encoding/json/jsontext"
	"time"
)

// Job runs a pod until that has ended.
type Job struct {
	Object
	Spec   JobSpec   `json:"spec,omitzero"`
	Status JobStatus `json:"status,omitzero"`
}

// JobSpec says what a job runs.
type JobSpec struct {
	Suspended       bool     `json:"suspend,omitzero"`
	Retries         int      `json:"backoffLimit"`
	DeadlineSeconds int64    `json:"activeDeadlineSeconds,omitzero"`
	KeepSeconds     int64    `json:"ttlSecondsAfterFinished"`
	Mode            string   `json:"completionMode,omitempty"`
	Completions     int      `json:"completions,omitzero"`
	Parallelism     int      `json:"parallelism,omitzero"`
	Template        Template `json:"template"`
}

// Indexed is the Mode of a job whose pods have numbers. The API server gives other jobs a Mode, too.
const Indexed = "Indexed"

// Template is what a job makes its pod of.
type Template struct {
	Metadata Metadata     `json:"metadata"`
	Spec     TemplateSpec `json:"spec"`
}

// TemplateSpec is the specification of a pod with all members that there are.
type TemplateSpec struct {
	PodSpec
	More map[string]jsontext.Value `json:",embed"` // those without a field
}

// JobStatus says how a job is.
type JobStatus struct {
	Started    time.Time  `json:"startTime,omitzero"`
	Completed  time.Time  `json:"completionTime,omitzero"` // where it went well
	Conditions Conditions `json:"conditions,omitempty"`
}

// Conditions of a job that has ended, and of one whose pod is yet to.
const (
	JobComplete = "Complete"
	JobFailed   = "Failed"
	JobFailing  = "FailureTarget"
)

// Ended reports whether the job has ended, and nothing of it is left to wait for.
func (j Job) Ended() bool {
	return j.Status.Conditions.True(JobComplete) || j.Status.Conditions.True(JobFailed)
}
