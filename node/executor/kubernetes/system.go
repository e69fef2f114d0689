package kubernetes

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/container"
	"starling/node/executor/kubernetes/kube"
)

// System is a Kubernetes cluster. It is a batch.System, a batch.Watcher and a batch.Extender.
type System struct {
	Options
	api         *kube.Client
	jobs        kube.Collection[kube.Job]
	pods        kube.Collection[kube.Pod]
	warnings    kube.Collection[kube.Event]
	user, group *int64 // of containers; nil: the image says it
	tolerations []kube.Toleration
	bounds      atomic.Pointer[bounds]    // nil until they are read
	workloads   atomic.Pointer[workloads] // as Kueue has told them last
}

// New makes a System. The cluster needn't answer yet.
func New(o Options) (*System, error) {
	o = o.withDefaults()
	if err := o.check(); err != nil {
		return nil, err
	}
	api, err := kube.New(o.Access)
	if err != nil {
		return nil, err
	}
	ours := url.Values{"labelSelector": {labelSession}}
	s := &System{
		Options:  o,
		api:      api,
		jobs:     kube.Collection[kube.Job]{Client: api, Path: api.Path(kube.Batch, "jobs"), Select: ours},
		pods:     kube.Collection[kube.Pod]{Client: api, Path: api.Path(kube.Core, "pods"), Select: ours},
		warnings: kube.Collection[kube.Event]{Client: api, Path: api.Path(kube.Core, "events"), Select: url.Values{"fieldSelector": {"type=Warning"}}},
	}
	if text, has := o.Pod.More["tolerations"]; has {
		if err := json.Unmarshal(text, &s.tolerations); err != nil {
			return nil, fmt.Errorf("read the tolerations of pods: %w", err)
		}
	}
	if id := int64(os.Getuid()); id != 0 {
		// What containers leave must be this executor's to read and to remove. Root can do that
		// whoever they are.
		group := int64(os.Getgid())
		s.user, s.group = &id, &group
	}
	return s, nil
}

// Close lets go of connections.
func (s *System) Close() { s.api.Close() }

// refusal is the error of a job that the cluster will never take, in words for its user.
type refusal struct{ error }

func (r refusal) Unwrap() []error { return []error{r.error, batch.ErrRefused} }

// Submit implements batch.System.
func (s *System) Submit(ctx context.Context, order *batch.Job) error {
	e, err := container.Parse(order.Run.Executable)
	if err != nil {
		return refusal{err}
	}
	if err := settle(order, e); err != nil {
		return refusal{err}
	}
	if s.bounds.Load() == nil {
		if _, err := s.readBounds(ctx); err != nil {
			return errors.Join(err, batch.ErrNotTaken)
		}
	}
	if order.Despatch.Gang != nil {
		if err := s.withGangAgent(order, e); err != nil {
			return refusal{err}
		}
	}
	job, err := s.manifest(order, e)
	if err != nil {
		return refusal{err}
	}
	if order.Despatch.Gang == nil {
		return s.create(ctx, job)
	}
	if err := s.isolate(ctx, job); err != nil {
		return err
	}
	if err = s.create(ctx, job); errors.Is(err, batch.ErrRefused) || errors.Is(err, batch.ErrNotTaken) {
		_ = s.removePolicy(ctx, order.Name) // one that stays selects no pods
	}
	return err
}

// create makes a job, and says what a failure means for it.
func (s *System) create(ctx context.Context, job *kube.Job) error {
	err := s.api.Create(ctx, s.jobs.Path, job)
	switch {
	case kube.Is(err, http.StatusConflict):
		return s.taken(ctx, job)
	case kube.Is(err, http.StatusBadRequest, http.StatusUnprocessableEntity), kube.Is(err, http.StatusForbidden) && denied(err.Error()):
		return refusal{err}
	case kube.Is(err, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusTooManyRequests):
		return errors.Join(err, batch.ErrNotTaken)
	}
	return err
}

// denied reports whether a message is that of an admission webhook or policy. Other things that are
// forbidden may pass: a quota is used up, or the operator is about to give a right.
func denied(message string) bool {
	return strings.Contains(message, "denied the request") || strings.Contains(message, "denied request")
}

// settle makes ready what the program finds when it starts.
func settle(order *batch.Job, e *container.Executable) error {
	if _, err := order.StdinFile(e.Setting); err != nil {
		return err
	}
	if order.InVolume(e.Workdir) {
		if _, err := order.Workdir(e.Setting); err != nil {
			return err
		}
	}
	return open(order)
}

// taken looks whose job has the name of one: an answer may have been lost.
func (s *System) taken(ctx context.Context, job *kube.Job) error {
	var there kube.Job
	if err := s.api.Get(ctx, s.path(job.Metadata.Name), nil, &there); err != nil {
		return err
	}
	if there.Metadata.Labels[labelSession] != job.Metadata.Labels[labelSession] {
		return refusal{fmt.Errorf("a job that doesn't belong to Starling already has the name %s", job.Metadata.Name)}
	}
	return nil
}

// path is that of a job.
func (s *System) path(name string) string { return s.jobs.Path + "/" + url.PathEscape(name) }

func (s *System) podPath(pod *kube.Pod) string {
	return s.pods.Path + "/" + url.PathEscape(pod.Metadata.Name)
}

// podsOf finds the pods of a job, as they are now.
func (s *System) podsOf(ctx context.Context, name string) ([]kube.Pod, error) {
	var found struct {
		Items []kube.Pod `json:"items"`
	}
	err := s.api.Get(ctx, s.pods.Path, url.Values{"labelSelector": {labelJob + "=" + name}}, &found)
	return found.Items, err
}

// podOf finds the pod that decides how a job ends; nil: there is none.
func (s *System) podOf(ctx context.Context, name string) (*kube.Pod, error) {
	pods, err := s.podsOf(ctx, name)
	return deciding(pods), err
}

func older(a, b kube.Pod) int {
	return cmp.Or(a.Metadata.Created.Compare(b.Metadata.Created), cmp.Compare(a.Metadata.Name, b.Metadata.Name))
}

// List implements batch.System.
func (s *System) List(ctx context.Context) (map[string]batch.Status, error) {
	jobs, err := s.jobs.All(ctx)
	if err != nil {
		return nil, err
	}
	pods, err := s.pods.All(ctx)
	if err != nil {
		return nil, err
	}
	warnings, err := s.warnings.All(ctx)
	if err != nil { // some sites don't let us read them
		s.Logger.Debug("the cluster's events can't be read", "error", err)
	}
	j := judge{now: time.Now(), pulling: s.Pulling, pods: lastOf(jobs, pods), warnings: byObject(warnings)}
	if s.Queue != "" {
		j.queued = s.queued(ctx, jobs)
	}
	all := make(map[string]batch.Status, len(jobs))
	for name, job := range jobs {
		if job.Metadata.Deleted.IsZero() {
			all[name] = j.status(&job)
		}
	}
	return all, nil
}

// Cancel implements batch.System. A program that may take its time ends by the deadline of its
// pod: what is deleted takes along what it has printed.
func (s *System) Cancel(ctx context.Context, name string, grace time.Duration) error {
	pod, err := s.podOf(ctx, name)
	if err != nil {
		return err
	}
	if pod != nil && grace > 0 && succeeded(*pod) { // End needs its status and its log
		return nil
	}
	if pod != nil && grace > 0 && pod.Container(mainContainer).State.Running != nil {
		path := s.podPath(pod)
		if seconds(grace) < pod.Spec.GraceSeconds {
			return absent(s.api.Delete(ctx, path, url.Values{"gracePeriodSeconds": {strconv.FormatInt(seconds(grace), 10)}}))
		}
		return absent(s.api.Patch(ctx, path, map[string]any{"spec": map[string]any{"activeDeadlineSeconds": 1}}))
	}
	if err := s.Remove(ctx, name); err != nil || pod == nil {
		return err
	}
	return absent(s.api.Delete(ctx, s.podPath(pod), url.Values{"gracePeriodSeconds": {"1"}}))
}

// absent makes no error of something that isn't there any more.
func absent(err error) error {
	if kube.Is(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// Remove implements batch.System.
func (s *System) Remove(ctx context.Context, name string) error {
	if err := s.removePolicy(ctx, name); err != nil { // first: nobody would come back for it
		return err
	}
	return absent(s.api.Delete(ctx, s.path(name), nil))
}

// Watch implements batch.Watcher.
func (s *System) Watch(ctx context.Context, changed func()) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	news := make(chan struct{}, 1)
	tell := func() {
		changed()
		select {
		case news <- struct{}{}:
		default:
		}
	}
	tasks.Go(func() { s.warnings.Watch(ctx, func() {}) })
	tasks.Go(func() { s.attend(ctx, news) })
	tasks.Go(func() { s.jobs.Watch(ctx, tell) })
	s.pods.Watch(ctx, tell)
}

// MayRunAsOtherUser implements batch.Impersonator: where the executor is root, the image chooses.
func (s *System) MayRunAsOtherUser(*despatch.Despatch) bool { return s.user == nil }
