package kubernetestest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

// Kinds of objects, as paths have them.
const (
	jobs        = "jobs"
	pods        = "pods"
	events      = "events"
	nodes       = "nodes"
	quotas      = "resourcequotas"
	workloads   = "workloads"
	limitRanges = "limitranges"
)

// makers make an empty object of each kind.
var makers = map[string]func() object{
	policies:    func() object { return &networking.NetworkPolicy{} },
	jobs:        func() object { return &batch.Job{} },
	pods:        func() object { return &core.Pod{} },
	events:      func() object { return &core.Event{} },
	nodes:       func() object { return &core.Node{} },
	quotas:      func() object { return &core.ResourceQuota{} },
	limitRanges: func() object { return &core.LimitRange{} },
	workloads:   func() object { return &unstructured.Unstructured{Object: map[string]any{}} },
}

// ServeHTTP implements http.Handler.
func (c *Cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if status := c.refused(r); status != 0 {
		fail(w, status, "", http.StatusText(status))
		return
	}
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	if at := slices.Index(parts, "namespaces"); at >= 0 && len(parts) > at+2 {
		if parts[at+1] != Namespace {
			fail(w, http.StatusForbidden, meta.StatusReasonForbidden, "another's namespace")
			return
		}
		parts = slices.Delete(parts, at, at+2)
	}
	if r.URL.Path == "/apis/kueue.x-k8s.io" {
		answer(w, http.StatusOK, meta.APIGroup{PreferredVersion: meta.GroupVersionForDiscovery{Version: "v1beta2"}})
		return
	}
	parts = parts[min(len(parts), map[string]int{"api": 2, "apis": 3}[parts[0]]):]
	if len(parts) == 0 || makers[parts[0]] == nil {
		fail(w, http.StatusNotFound, meta.StatusReasonNotFound, "the server could not find the requested resource")
		return
	}
	kind := parts[0]
	switch {
	case len(parts) == 1 && r.Method == http.MethodPost:
		c.create(w, r, kind)
	case len(parts) == 1 && r.URL.Query().Get("watch") != "":
		c.watch(w, r, kind)
	case len(parts) == 1:
		c.list(w, r, kind)
	case c.store.get(kind, parts[1]) == nil:
		fail(w, http.StatusNotFound, meta.StatusReasonNotFound, fmt.Sprintf("%s %q not found", kind, parts[1]))
	case len(parts) == 3 && parts[2] == "log":
		c.log(w, r, parts[1])
	case len(parts) == 3 && parts[2] == "exec":
		c.exec(w, r, parts[1])
	case r.Method == http.MethodPatch:
		c.patch(w, r, kind, parts[1])
	case r.Method == http.MethodDelete:
		c.delete(w, r, kind, parts[1])
	default:
		answer(w, http.StatusOK, c.store.get(kind, parts[1]))
	}
}

func answer(w http.ResponseWriter, status int, document any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(document)
}

func fail(w http.ResponseWriter, status int, reason meta.StatusReason, message string) {
	answer(w, status, problem(status, reason, message))
}

func problem(status int, reason meta.StatusReason, message string) meta.Status {
	return meta.Status{TypeMeta: meta.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: meta.StatusFailure, Code: int32(status), Reason: reason, Message: message}
}

// create takes an object that has no member which Kubernetes doesn't know.
func (c *Cluster) create(w http.ResponseWriter, r *http.Request, kind string) {
	text, err := io.ReadAll(r.Body)
	made := makers[kind]()
	if err == nil {
		err = yaml.UnmarshalStrict(text, made)
	}
	if err != nil {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, err.Error())
		return
	}
	if message := c.denial(); message != "" {
		fail(w, http.StatusForbidden, meta.StatusReasonForbidden, `admission webhook "policy.example.org" denied the request: `+message)
		return
	}
	setDefaults(made)
	if !c.store.create(kind, made) {
		fail(w, http.StatusConflict, meta.StatusReasonAlreadyExists, fmt.Sprintf("%s %q already exists", kind, made.GetName()))
		return
	}
	if c.loses() {
		panic(http.ErrAbortHandler)
	}
	answer(w, http.StatusCreated, made)
}

func (c *Cluster) patch(w http.ResponseWriter, r *http.Request, kind, name string) {
	change, err := io.ReadAll(r.Body)
	if err != nil {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, err.Error())
		return
	}
	c.store.change(kind, name, func(o object) {
		var patched []byte
		if patched, err = merge([]byte(text(o)), change); err != nil {
			return
		}
		next := makers[kind]()
		if err = yaml.UnmarshalStrict(patched, next); err != nil {
			return
		}
		if err = allowed(o, next); err == nil {
			err = json.Unmarshal(patched, o)
		}
	})
	if err != nil {
		fail(w, http.StatusUnprocessableEntity, meta.StatusReasonInvalid, err.Error())
		return
	}
	answer(w, http.StatusOK, c.store.get(kind, name))
}

// merge applies a strategic merge patch.
func merge(old, change []byte) ([]byte, error) {
	var into, from map[string]any
	if err := errors.Join(json.Unmarshal(old, &into), json.Unmarshal(change, &from)); err != nil {
		return nil, err
	}
	mergeMaps(into, from)
	return json.Marshal(into)
}

func mergeMaps(into, from map[string]any) {
	for name, value := range from {
		old, isMap := into[name].(map[string]any)
		next, willBe := value.(map[string]any)
		switch {
		case value == nil:
			delete(into, name)
		case isMap && willBe:
			mergeMaps(old, next)
		case name == "containers":
			mergeMaps(into[name].([]any)[0].(map[string]any), value.([]any)[0].(map[string]any)) // pods have one
		default:
			into[name] = value
		}
	}
}

// allowed says what of a pod can't be changed.
func allowed(old, next object) error {
	before, is := old.(*core.Pod)
	if !is {
		return nil
	}
	after := next.(*core.Pod).DeepCopy()
	if was, now := before.Spec.ActiveDeadlineSeconds, after.Spec.ActiveDeadlineSeconds; was != nil && (now == nil || *now > *was) {
		return fmt.Errorf("spec.activeDeadlineSeconds: must be less than or equal to previous value")
	}
	after.Spec.ActiveDeadlineSeconds = before.Spec.ActiveDeadlineSeconds
	for n := range after.Spec.Containers {
		after.Spec.Containers[n].Image = before.Spec.Containers[n].Image
	}
	if text(&core.Pod{Spec: after.Spec}) != text(&core.Pod{Spec: before.Spec}) {
		return fmt.Errorf("spec: Forbidden: pod updates may not change fields other than the image and activeDeadlineSeconds")
	}
	return nil
}

func (c *Cluster) delete(w http.ResponseWriter, r *http.Request, kind, name string) {
	switch kind {
	case pods:
		grace, err := strconv.ParseInt(r.URL.Query().Get("gracePeriodSeconds"), 10, 64)
		if err != nil {
			grace = -1
		}
		c.deletePod(name, grace)
	case jobs:
		if r.URL.Query().Get("propagationPolicy") != string(meta.DeletePropagationBackground) {
			c.orphan(name) // as batch/v1 has it by default
		}
		c.store.remove(kind, name)
	default:
		c.store.remove(kind, name)
	}
	answer(w, http.StatusOK, meta.Status{Status: meta.StatusSuccess})
}

// selector tells which objects a request is about.
func selector(r *http.Request) (func(object) bool, error) {
	byLabel, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	if err != nil {
		return nil, err
	}
	byField, err := fields.ParseSelector(r.URL.Query().Get("fieldSelector"))
	if err != nil {
		return nil, err
	}
	return func(o object) bool {
		its := fields.Set{"metadata.name": o.GetName()}
		switch o := o.(type) {
		case *core.Pod:
			its["status.phase"] = string(o.Status.Phase)
		case *core.Event:
			its["type"] = o.Type
		}
		return byLabel.Matches(labels.Set(o.GetLabels())) && byField.Matches(its)
	}, nil
}

func (c *Cluster) list(w http.ResponseWriter, r *http.Request, kind string) {
	wanted, err := selector(r)
	if err != nil {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, err.Error())
		return
	}
	all, version, _ := c.store.all(kind)
	all = slices.DeleteFunc(all, func(o object) bool { return !wanted(o) })
	slices.SortFunc(all, func(a, b object) int { return strings.Compare(a.GetName(), b.GetName()) })
	about := meta.ListMeta{ResourceVersion: strconv.Itoa(version)}
	from, _ := strconv.Atoi(r.URL.Query().Get("continue"))
	all = all[min(from, len(all)):]
	if limit := c.page(r); limit < len(all) {
		all, about.Continue = all[:limit], strconv.Itoa(from+limit)
	}
	answer(w, http.StatusOK, map[string]any{"metadata": about, "items": all})
}

// bookmarks is how often a quiet watch is told the newest version.
const bookmarks = 50 * time.Millisecond

// watch tells what changes.
func (c *Cluster) watch(w http.ResponseWriter, r *http.Request, kind string) {
	wanted, err := selector(r)
	version, number := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	if err != nil || number != nil {
		fail(w, http.StatusBadRequest, meta.StatusReasonBadRequest, "no such selector, or version")
		return
	}
	const tooOld = "too old resource version"
	if _, _, gone, _ := c.store.since(version); gone && !c.goneInStream() {
		fail(w, http.StatusGone, meta.StatusReasonExpired, tooOld)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	encoder := json.NewEncoder(w)
	tell := func(event string, object any) {
		_ = encoder.Encode(map[string]any{"type": event, "object": object})
		_ = http.NewResponseController(w).Flush()
	}
	_ = http.NewResponseController(w).Flush()
	cut := c.cuts()
	for {
		list, newest, gone, news := c.store.since(version)
		if gone {
			tell("ERROR", problem(http.StatusGone, meta.StatusReasonExpired, tooOld))
			return
		}
		for _, ch := range list {
			if ch.kind == kind && wanted(ch.object) {
				tell(ch.event, ch.object)
			}
		}
		if newest > version {
			version = newest
		}
		select {
		case <-news:
		case <-time.After(bookmarks):
			tell("BOOKMARK", map[string]any{"metadata": map[string]any{"resourceVersion": strconv.Itoa(version)}})
		case <-cut:
			_, _ = io.WriteString(w, `{"type":"MODIF`)
			return
		case <-r.Context().Done():
			return
		case <-c.ctx.Done():
			return
		}
	}
}
