package kubernetes

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"starling/federation/text"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kube"
)

// judge tells how jobs are, of what the cluster says.
type judge struct {
	now      time.Time
	pulling  time.Duration
	pods     map[string]kube.Pod       // by job
	warnings map[string]string         // the last about a job or a pod, by its name
	queued   map[string]kube.Condition // why a job waits in its queue, by its UID
}

// lastOf are the pods that tell how jobs are, by the names of these.
func lastOf(jobs map[string]kube.Job, pods map[string]kube.Pod) map[string]kube.Pod {
	byJob, last := map[string][]kube.Pod{}, map[string]kube.Pod{}
	for _, pod := range pods {
		byJob[pod.Metadata.Labels[labelJob]] = append(byJob[pod.Metadata.Labels[labelJob]], pod)
	}
	for name, its := range byJob {
		if pod, has := telling(new(jobs[name]), its); has {
			last[name] = pod
		}
	}
	return last
}

// byObject are the newest warnings by the names of what they are about.
func byObject(warnings map[string]kube.Event) map[string]string {
	newest, texts := map[string]time.Time{}, map[string]string{}
	for _, w := range warnings {
		if at := cmp.Or(w.Last, w.Metadata.Created); !at.Before(newest[w.About.Name]) {
			newest[w.About.Name], texts[w.About.Name] = at, w.Reason+": "+w.Message
		}
	}
	return texts
}

// status is how a job is.
func (j judge) status(job *kube.Job) batch.Status {
	if job.Ended() {
		return batch.Status{Phase: batch.Ended}
	}
	pod, has := j.pods[job.Metadata.Name]
	if job.Spec.Suspended || !has {
		return j.unmade(job)
	}
	main := pod.Container(mainContainer)
	switch {
	case pod.Ended(), j.lost(&pod), lingers(&pod, j.now): // the cluster is about to say that the job has ended, or never will
		return batch.Status{Phase: batch.Ended}
	case main.State.Running != nil:
		return batch.Status{Phase: batch.Running, Start: main.State.Running.Started}
	case main.State.Terminated != nil:
		return batch.Status{Phase: batch.Running, Start: main.State.Terminated.Started}
	case main.State.Waiting != nil:
		return j.starting(&pod, main.State.Waiting.Reason, main.State.Waiting.Message)
	}
	return j.unplaced(&pod)
}

// lost reports whether a pod should be gone, and its machine doesn't say that it is.
func (j judge) lost(pod *kube.Pod) bool {
	const late = time.Minute
	return !pod.Metadata.Deleted.IsZero() && j.now.Sub(pod.Metadata.Deleted) > late
}

// unmade tells why a job has no pod.
func (j judge) unmade(job *kube.Job) batch.Status {
	if job.Spec.Suspended {
		queue := job.Metadata.Labels[labelQueue]
		if queue == "" {
			return batch.Status{Reason: "somebody has suspended the job"}
		}
		reason := "it is waiting in the queue " + queue
		why := j.queued[job.Metadata.UID]
		if beyondQuota(why) {
			return batch.Status{Reason: "it asks for more than the queue " + queue + " allows: " + why.Message, Hopeless: true}
		}
		if why.Message != "" {
			reason += ": " + why.Message
		}
		return batch.Status{Reason: reason}
	}
	why := j.warnings[job.Metadata.Name]
	if why == "" {
		return batch.Status{}
	}
	// The rules of the namespace, which no waiting changes; its quota does.
	against := strings.Contains(why, "violates PodSecurity") || strings.Contains(why, "usage per ") || strings.Contains(why, "request ratio per ") || denied(why)
	return batch.Status{Reason: "the cluster doesn't admit its pod: " + why, Hopeless: against}
}

// unplaced tells why a pod has no machine, or none that has begun with it.
func (j judge) unplaced(pod *kube.Pod) batch.Status {
	if c := pod.Status.Conditions.Find("PodScheduled"); c.Status == "False" {
		message, _, _ := strings.Cut(c.Message, " preemption: ") // which is not for users
		return batch.Status{Reason: "no machine in the cluster can run it now: " + strings.TrimSuffix(message, ".")}
	}
	return batch.Status{}
}

// Reasons for which a container waits.
const (
	waitPull       = "ErrImagePull"
	waitPullAgain  = "ImagePullBackOff"
	waitBadImage   = "InvalidImageName"
	waitNeverPull  = "ErrImageNeverPull"
	waitBadConfig  = "CreateContainerConfigError"
	waitBadRuntime = "CreateContainerError"
)

// starting tells why a container hasn't started on the machine that has it.
func (j judge) starting(pod *kube.Pod, reason, message string) batch.Status {
	tried := j.now.Sub(pod.Status.Started)
	switch reason {
	case waitBadImage, waitNeverPull:
		return batch.Status{Reason: "the image can't be pulled: " + message, Hopeless: nextImage(pod) == ""}
	case waitPull, waitPullAgain:
		if tried > j.pulling {
			return batch.Status{Reason: fmt.Sprintf("the image can't be pulled after trying for %s: %s", text.Duration(j.pulling), message), Hopeless: true}
		}
		return batch.Status{Reason: "the image can't be pulled, and will be retried: " + message}
	case waitBadConfig, waitBadRuntime:
		// The kubelet also calls it a bad configuration when a volume's file system fails, and tries again.
		ofVolume := strings.Contains(message, "subPath") || strings.Contains(message, "/volumes/")
		return batch.Status{Reason: "its container can't be created: " + message, Hopeless: reason == waitBadConfig && !ofVolume || tried > j.pulling}
	}
	if why := j.warnings[pod.Metadata.Name]; why != "" {
		return batch.Status{Reason: "its container is being created; the last problem was " + why}
	}
	return batch.Status{Reason: "its container is being created"}
}
