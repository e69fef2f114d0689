package kubernetestest

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// program is what a pod's container runs.
type program interface {
	// stop asks it to end, and kills it when the grace is over, unless ctx is done by then.
	stop(ctx context.Context, grace time.Duration)
	// wait waits for its end, with all that it has printed in the log.
	wait(ctx context.Context) core.ContainerStateTerminated
}

// run does what a kubelet does for a pod.
func (c *Cluster) run(name string) {
	started := meta.Now()
	c.changePod(name, func(pod *core.Pod) { pod.Status.StartTime = &started })
	log := newJournal()
	defer log.close()
	c.logs.Store(name, log)
	if !c.pull(name) {
		c.store.remove(pods, name)
		return
	}
	pod, ctx := c.store.get(pods, name).(*core.Pod), context.WithoutCancel(c.ctx)
	var runs program
	err := claimedTwice(pod)
	switch {
	case err != nil:
	case pod.Spec.Containers[0].Image == Processes:
		runs, err = startProcess(pod, log)
	default:
		runs, err = c.startContainer(ctx, pod, log)
	}
	if err != nil {
		c.terminated(name, core.ContainerStateTerminated{
			ExitCode: 128, Reason: "StartError", Message: err.Error(), StartedAt: meta.Unix(0, 0), FinishedAt: meta.Now(),
		}, "")
		return
	}
	c.state(name, core.ContainerState{Running: &core.ContainerStateRunning{StartedAt: meta.Now()}})
	ctx, ended := context.WithCancel(ctx)
	var watching sync.WaitGroup
	late := ""
	watching.Go(func() { late = c.limit(ctx, name, started.Time, runs) })
	end := runs.wait(context.WithoutCancel(ctx))
	log.close()
	ended()
	watching.Wait()
	switch {
	case end.Reason != "":
	case end.ExitCode == 0:
		end.Reason = "Completed"
	default:
		end.Reason = "Error"
	}
	if len(pod.Spec.Containers) > 1 && late == "" {
		c.state(name, core.ContainerState{Terminated: &end})
		late = c.linger(name, started.Time)
	}
	c.terminated(name, end, late)
}

// claimedTwice refuses a pod with two volumes of one claim. A kubelet waits for ever for one of them.
func claimedTwice(pod *core.Pod) error {
	seen := map[string]bool{}
	for _, v := range pod.Spec.Volumes {
		if claim := v.PersistentVolumeClaim; claim != nil {
			if seen[claim.ClaimName] {
				return fmt.Errorf("unmounted volumes=[%s]: timed out waiting for the condition", v.Name)
			}
			seen[claim.ClaimName] = true
		}
	}
	return nil
}

// linger waits, as a sidecar does, until a pod is deleted or has had its time: then it says so.
func (c *Cluster) linger(name string, started time.Time) (late string) {
	for ; c.ctx.Err() == nil; c.rest() {
		pod, is := c.store.get(pods, name).(*core.Pod)
		if !is || pod.DeletionTimestamp != nil {
			break
		}
		if seconds := pod.Spec.ActiveDeadlineSeconds; seconds != nil && time.Since(started) > time.Duration(*seconds)*time.Second {
			return "DeadlineExceeded"
		}
	}
	return ""
}

// state notes how a pod's container is.
func (c *Cluster) state(name string, state core.ContainerState) {
	c.changePod(name, func(pod *core.Pod) {
		if state.Running != nil {
			pod.Status.Phase, pod.Status.PodIP = core.PodRunning, Address
		}
		pod.Status.ContainerStatuses = []core.ContainerStatus{{Name: pod.Spec.Containers[0].Name, State: state}}
		if len(pod.Spec.Containers) > 1 {
			pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses, core.ContainerStatus{Name: sidecar, State: core.ContainerState{Running: &core.ContainerStateRunning{}}})
		}
	})
}

// terminated notes how a container ended, and forgets a pod that is to be deleted.
func (c *Cluster) terminated(name string, end core.ContainerStateTerminated, reason string) {
	c.state(name, core.ContainerState{Terminated: &end})
	c.changePod(name, func(pod *core.Pod) {
		pod.Status.Reason, pod.Status.Phase = reason, core.PodSucceeded
		if end.ExitCode != 0 || reason != "" {
			pod.Status.Phase = core.PodFailed
		}
	})
	if pod, is := c.store.get(pods, name).(*core.Pod); is && pod.DeletionTimestamp != nil {
		c.store.remove(pods, name)
	}
}

// pull sees to it that the engine has a pod's image, and reports whether the pod is still wanted.
func (c *Cluster) pull(name string) bool {
	for c.ctx.Err() == nil {
		pod, is := c.store.get(pods, name).(*core.Pod)
		if !is || pod.DeletionTimestamp != nil {
			return false
		}
		image := pod.Spec.Containers[0].Image
		if image == Processes {
			return true
		}
		_, err := c.engine.ImageInspect(c.ctx, image)
		if err == nil {
			return true
		}
		why := core.ContainerStateWaiting{Reason: "ImagePullBackOff", Message: "Back-off pulling image " + strconv.Quote(image)}
		if errdefs.IsInvalidArgument(err) {
			why = core.ContainerStateWaiting{Reason: "InvalidImageName", Message: "Failed to apply default image tag " + strconv.Quote(image) + ": " + err.Error()}
		}
		c.state(name, core.ContainerState{Waiting: &why})
		c.rest()
	}
	return false
}

func (c *Cluster) rest() {
	select {
	case <-time.After(20 * time.Millisecond):
	case <-c.ctx.Done():
	}
}

// limit ends a program when its pod is deleted or has had its time: then it says so. It returns
// when ctx is done.
func (c *Cluster) limit(ctx context.Context, name string, started time.Time, runs program) (late string) {
	var stopping sync.WaitGroup
	defer stopping.Wait()
	asked := int64(-1)
	stop := func(grace int64) {
		if asked < 0 || asked > grace {
			asked = grace
			stopping.Go(func() { runs.stop(ctx, time.Duration(grace)*time.Second) })
		}
	}
	for {
		_, _, news := c.store.all(workloads) // none: it is for the news
		pod, is := c.store.get(pods, name).(*core.Pod)
		switch {
		case !is || c.ctx.Err() != nil:
			stop(0)
		case pod.DeletionGracePeriodSeconds != nil:
			stop(*pod.DeletionGracePeriodSeconds)
		case pod.Spec.ActiveDeadlineSeconds != nil && time.Since(started) > time.Duration(*pod.Spec.ActiveDeadlineSeconds)*time.Second:
			late = "DeadlineExceeded"
			stop(*pod.Spec.TerminationGracePeriodSeconds)
		}
		select {
		case <-ctx.Done():
			return late
		case <-news:
		case <-time.After(50 * time.Millisecond):
		}
	}
}
