package kube

import "slices"

// QuotaSpec says which pods a quota counts: those that are in all of its scopes.
type QuotaSpec struct {
	Scopes   []string `json:"scopes"`
	Selector struct {
		Scopes []Scope `json:"matchExpressions"`
	} `json:"scopeSelector"`
}

// Scope is one condition on the pods of a quota.
type Scope struct {
	Name     string   `json:"scopeName"`
	Operator string   `json:"operator"`
	Values   []string `json:"values"`
}

// Counts reports whether the quota counts a pod of a priority class ("": none) that requests
// resources, and has no deadline of its own and no affinity to other pods.
func (q QuotaSpec) Counts(class string) bool {
	all := slices.Clone(q.Selector.Scopes)
	for _, name := range q.Scopes {
		all = append(all, Scope{Name: name, Operator: "Exists"})
	}
	return !slices.ContainsFunc(all, func(s Scope) bool { return !s.matches(class) })
}

func (s Scope) matches(class string) bool {
	if s.Name != "PriorityClass" {
		return s.Name == "NotTerminating" || s.Name == "NotBestEffort"
	}
	switch s.Operator {
	case "In":
		return slices.Contains(s.Values, class)
	case "NotIn":
		return !slices.Contains(s.Values, class)
	case "DoesNotExist":
		return class == ""
	}
	return class != ""
}
