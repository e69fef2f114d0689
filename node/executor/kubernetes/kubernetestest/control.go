package kubernetestest

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/yaml"
)

// queueLabel has Kueue suspend a job.
const queueLabel = "kueue.x-k8s.io/queue-name"

// control does for jobs and their pods what Kubernetes' controllers do.
func (c *Cluster) control() {
	for {
		all, _, news := c.store.all(jobs)
		its := c.podsByJob()
		for _, o := range all {
			job := o.(*batch.Job)
			c.reconcile(job, its[job.Name])
			delete(its, job.Name)
		}
		for _, left := range its { // of jobs that were deleted
			for _, pod := range left {
				if pod.Namespace == Namespace && len(pod.OwnerReferences) > 0 {
					c.deletePod(pod.Name, -1)
				}
			}
		}
		select {
		case <-news:
		case <-time.After(20 * time.Millisecond): // something may be due
		case <-c.ctx.Done():
			return
		}
	}
}

func (c *Cluster) podsByJob() map[string][]*core.Pod {
	all, _, _ := c.store.all(pods)
	by := map[string][]*core.Pod{}
	for _, o := range all {
		pod := o.(*core.Pod)
		by[pod.Labels["job-name"]] = append(by[pod.Labels["job-name"]], pod)
	}
	return by
}

// reconcile brings a job on its way.
func (c *Cluster) reconcile(job *batch.Job, its []*core.Pod) {
	change := func(do func(*batch.Job)) {
		c.store.change(jobs, job.Name, func(o object) { do(o.(*batch.Job)) })
	}
	ended := func(kind batch.JobConditionType, reason, message string) {
		change(func(job *batch.Job) {
			now := meta.Now()
			if kind == batch.JobComplete {
				job.Status.CompletionTime = &now
			}
			job.Status.Conditions = append(job.Status.Conditions, batch.JobCondition{Type: kind, Status: core.ConditionTrue, Reason: reason, Message: message, LastTransitionTime: now})
		})
	}
	over := slices.IndexFunc(job.Status.Conditions, func(c batch.JobCondition) bool { return c.Type == batch.JobComplete || c.Type == batch.JobFailed })
	suspended := job.Spec.Suspend != nil && *job.Spec.Suspend
	switch {
	case over >= 0:
		if keep := job.Spec.TTLSecondsAfterFinished; keep != nil && time.Since(job.Status.Conditions[over].LastTransitionTime.Time) > time.Duration(*keep)*time.Second {
			c.store.remove(jobs, job.Name)
		}
	case job.Labels[queueLabel] != "" && job.Spec.Suspend == nil:
		change(func(job *batch.Job) { yes := true; job.Spec.Suspend = &yes })
	case suspended:
		for _, pod := range its {
			c.deletePod(pod.Name, -1)
		}
		change(func(job *batch.Job) { job.Status.StartTime, job.Status.Active = nil, 0 })
	case job.Status.StartTime == nil:
		change(func(job *batch.Job) { now := meta.Now(); job.Status.StartTime = &now })
	case job.Spec.ActiveDeadlineSeconds != nil && time.Since(job.Status.StartTime.Time) > time.Duration(*job.Spec.ActiveDeadlineSeconds)*time.Second:
		for _, pod := range its {
			c.deletePod(pod.Name, -1)
		}
		ended(batch.JobFailed, batch.JobReasonDeadlineExceeded, "Job was active longer than specified deadline")
	case isIndexed(job):
		if end := c.reconcileIndexed(job, its); end != "" {
			ended(end, "", "")
		}
	case len(its) == 0 && job.Status.Active == 0:
		c.makePod(job)
	case len(its) == 0 || its[0].Status.Phase == core.PodFailed:
		ended(batch.JobFailed, batch.JobReasonBackoffLimitExceeded, "Job has reached the specified backoff limit")
	case its[0].Status.Phase == core.PodSucceeded:
		ended(batch.JobComplete, "CompletionsReached", "Reached expected number of succeeded pods")
	}
}

// makePod makes the pod of a job, unless something forbids it.
func (c *Cluster) makePod(job *batch.Job) {
	_, forbidden := c.against()
	if forbidden = cmp.Or(forbidden, c.outOfRange(job.Spec.Template.Spec.Containers[0].Resources)); forbidden != "" {
		c.Warn(job.Name, "FailedCreate", `Error creating: pods "`+job.Name+`-x" is forbidden: `+forbidden)
		return
	}
	yes := true
	pod := &core.Pod{ObjectMeta: *job.Spec.Template.ObjectMeta.DeepCopy(), Spec: *job.Spec.Template.Spec.DeepCopy()}
	pod.Name, pod.Namespace = job.Name+"-"+rand.String(5), Namespace
	pod.Labels["job-name"] = job.Name
	pod.OwnerReferences = []meta.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: job.Name, UID: job.UID, Controller: &yes}}
	pod.Status.Phase = core.PodPending
	c.inject(pod)
	if c.store.create(pods, pod) {
		c.store.change(jobs, job.Name, func(o object) { o.(*batch.Job).Status.Active = 1 })
	}
}

// Warn tells of trouble with an object.
func (c *Cluster) Warn(about, reason, message string) {
	c.store.create(events, &core.Event{
		ObjectMeta:     meta.ObjectMeta{Name: about + "." + reason, Namespace: Namespace},
		InvolvedObject: core.ObjectReference{Name: about}, Type: core.EventTypeWarning, Reason: reason, Message: message,
	})
}

// Forgive takes back what Warn has told.
func (c *Cluster) Forgive(about, reason string) { c.store.remove(events, about+"."+reason) }

// schedule gives pods to the only machine.
func (c *Cluster) schedule() {
	for {
		all, _, news := c.store.all(pods)
		crowded, _ := c.against()
		for _, o := range all {
			pod := o.(*core.Pod)
			if pod.Spec.NodeName != "" || pod.DeletionTimestamp != nil {
				continue
			}
			c.changePod(pod.Name, func(pod *core.Pod) {
				placed := core.PodCondition{Type: core.PodScheduled, Status: core.ConditionTrue}
				if crowded != "" {
					placed.Status, placed.Reason, placed.Message = core.ConditionFalse, core.PodReasonUnschedulable, crowded
				} else {
					pod.Spec.NodeName = "machine"
				}
				pod.Status.Conditions = []core.PodCondition{placed}
			})
			if crowded == "" {
				c.tasks.Go(func() { c.run(pod.Name) })
			}
		}
		select {
		case <-news:
		case <-time.After(20 * time.Millisecond):
		case <-c.ctx.Done():
			return
		}
	}
}

func (c *Cluster) changePod(name string, do func(*core.Pod)) {
	c.store.change(pods, name, func(o object) { do(o.(*core.Pod)) })
}

// deletePod has a pod end, and be gone then. A grace below 0 is the pod's own.
func (c *Cluster) deletePod(name string, grace int64) {
	c.changePod(name, func(pod *core.Pod) {
		if grace < 0 {
			grace = *pod.Spec.TerminationGracePeriodSeconds
		}
		if pod.DeletionGracePeriodSeconds != nil && *pod.DeletionGracePeriodSeconds <= grace {
			return
		}
		gone := meta.NewTime(time.Now().Add(time.Duration(grace) * time.Second))
		pod.DeletionTimestamp, pod.DeletionGracePeriodSeconds = &gone, &grace
	})
	if pod, is := c.store.get(pods, name).(*core.Pod); is && (pod.Spec.NodeName == "" || pod.Status.Phase == core.PodSucceeded || pod.Status.Phase == core.PodFailed) {
		c.store.remove(pods, name)
	}
}

// orphan leaves the pods of a job alone, for ever.
func (c *Cluster) orphan(job string) {
	for _, pod := range c.podsByJob()[job] {
		c.changePod(pod.Name, func(pod *core.Pod) { pod.OwnerReferences = nil })
	}
}

// Add adds an object by its manifest.
func (c *Cluster) Add(t testing.TB, manifest string) {
	t.Helper()
	var its struct{ Kind string }
	require.NoError(t, yaml.Unmarshal([]byte(manifest), &its))
	kind := strings.ToLower(its.Kind) + "s"
	require.Contains(t, makers, kind)
	made := makers[kind]()
	require.NoError(t, yaml.Unmarshal([]byte(manifest), made))
	require.True(t, c.store.create(kind, made))
}

// Job is a job as the cluster has it; without a name where there is none.
func (c *Cluster) Job(name string) *batch.Job {
	if job, is := c.store.get(jobs, name).(*batch.Job); is {
		return job
	}
	return &batch.Job{}
}

// Left are the names of the jobs, pods and policies that there are.
func (c *Cluster) Left() (names []string) {
	for _, kind := range []string{jobs, pods, policies} {
		all, _, _ := c.store.all(kind)
		for _, o := range all {
			names = append(names, kind+"/"+o.GetName())
		}
	}
	return names
}
