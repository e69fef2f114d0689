package kube

import (
	"slices"
	"time"
)

// Object is what all objects have.
type Object struct {
	APIVersion string   `json:"apiVersion,omitempty"`
	Kind       string   `json:"kind,omitempty"`
	Metadata   Metadata `json:"metadata,omitzero"`
}

// Meta is the object's metadata.
func (o Object) Meta() Metadata { return o.Metadata }

// Metadata says which object it is.
type Metadata struct {
	Name          string            `json:"name,omitempty"`
	Namespace     string            `json:"namespace,omitempty"`
	UID           string            `json:"uid,omitempty"`
	Version       string            `json:"resourceVersion,omitempty"`
	Labels        map[string]string `json:"labels,omitempty"`
	Annotations   map[string]string `json:"annotations,omitempty"`
	Created       time.Time         `json:"creationTimestamp,omitzero"`
	Deleted       time.Time         `json:"deletionTimestamp,omitzero"`          // when it is to be gone
	DeletionGrace int64             `json:"deletionGracePeriodSeconds,omitzero"` // how long before that it was deleted
	Owners        []Owner           `json:"ownerReferences,omitempty"`
}

// Owner is the object for which another was made.
type Owner struct {
	Kind string `json:"kind"`
	UID  string `json:"uid"`
}

// Condition is something that is so, or isn't, with the reason.
type Condition struct {
	Type    string `json:"type"`
	Status  string `json:"status"` // True, False or Unknown
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// Conditions are those of an object.
type Conditions []Condition

// Find finds a condition by its type. One that isn't there is neither True nor False.
func (all Conditions) Find(kind string) Condition {
	for _, c := range all {
		if c.Type == kind {
			return c
		}
	}
	return Condition{}
}

// True reports whether a condition is known to be so.
func (all Conditions) True(kind string) bool { return all.Find(kind).Status == "True" }

// Event is something that has happened to an object.
type Event struct {
	Object
	About struct {
		Name string `json:"name"`
	} `json:"involvedObject"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Last is when it has happened last; the zero time where the object's creation tells.
	Last time.Time `json:"lastTimestamp,omitzero"`
}

// Node is a machine of the cluster.
type Node struct {
	Object
	Spec struct {
		Closed bool    `json:"unschedulable"` // it takes no pods for now
		Taints []Taint `json:"taints"`
	} `json:"spec"`
	Status struct {
		Allocatable Resources  `json:"allocatable"`
		Conditions  Conditions `json:"conditions"`
		Info        struct {
			Runtime string `json:"containerRuntimeVersion"`
		} `json:"nodeInfo"`
	} `json:"status"`
}

// Taint keeps pods from a node unless they tolerate it.
type Taint struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Effect string `json:"effect"`
}

// Toleration lets a pod onto nodes with some taints.
type Toleration struct {
	Taint
	Operator string `json:"operator"`
}

// Repels reports whether the taint keeps a pod with these tolerations away.
func (t Taint) Repels(tolerations []Toleration) bool {
	return t.Effect != "PreferNoSchedule" && !slices.ContainsFunc(tolerations, func(o Toleration) bool {
		return (o.Effect == "" || o.Effect == t.Effect) && (o.Key == "" || o.Key == t.Key) && (o.Operator == "Exists" || o.Value == t.Value)
	})
}

// LimitRange bounds what each pod or container of a namespace may have.
type LimitRange struct {
	Object
	Spec struct {
		Limits []struct {
			Type  string    `json:"type"`
			Min   Resources `json:"min"`
			Max   Resources `json:"max"`
			Ratio Resources `json:"maxLimitRequestRatio"`
		} `json:"limits"`
	} `json:"spec"`
}

// Quota limits what the pods of a namespace may have together.
type Quota struct {
	Object
	Spec   QuotaSpec `json:"spec"`
	Status struct {
		Hard Resources `json:"hard"`
		Used Resources `json:"used"`
	} `json:"status"`
}

// Workload is what Kueue has of a job that waits in one of its queues.
type Workload struct {
	Object
	Status struct {
		Conditions Conditions `json:"conditions"`
	} `json:"status"`
}
