package config

import (
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/federation/text"
	"starling/node/policy"
)

// CompilePolicy makes the policy of a node; prices are what its tariff charges for. The
// error joins one *expression.Error for each thing that is wrong.
func (c *Config) CompilePolicy(prices []accounting.Quantity) (*policy.Policy, error) {
	return c.Policy.compile(c.Name, prices, c.Tariff.optionalPrices())
}

// optionalPrices are those that rates may leave out. If a model computes one, an offer lacks it because the model has failed.
func (t Tariff) optionalPrices() []string {
	return slices.DeleteFunc([]string{string(accounting.Energy), string(accounting.Carbon)}, func(name string) bool {
		return slices.ContainsFunc(t.Models, func(m Model) bool { return m.Resource == name })
	})
}

func (p Policy) compile(site string, prices []accounting.Quantity, optionalPrices []string) (*policy.Policy, error) {
	c := policy.Config{
		Site:    site,
		Serves:  policy.Serves(p.Serves),
		Images:  policy.Images(p.Images),
		Suggest: text.DidYouMean,

		OptionalPrices:    optionalPrices,
		RequireAllocation: p.RequireAllocation,
	}
	for _, q := range prices {
		c.Prices = append(c.Prices, string(q.Name))
	}
	for _, r := range p.Rules {
		c.Rules = append(c.Rules, policy.RuleConfig{
			Name: r.Name, When: r.When, Then: policy.Outcome(r.Then), Message: r.Message, Cap: policy.Cap(r.Cap), Queue: r.Queue.Despatched(),
		})
	}
	for _, q := range p.Quotas {
		if policy.Kind(q.For) == policy.PerGroup {
			q.Name = plainGroup(q.Name)
		}
		c.Quotas = append(c.Quotas, policy.Quota{
			For: policy.Kind(q.For), Name: q.Name, Sessions: q.Sessions, Offers: q.Offers,
			Cores: q.Cores, Memory: q.Memory, GPUs: q.GPUs, CoreHours: q.CoreHours, Period: q.Period,
		})
	}
	return policy.New(c)
}

// RestrictsByGroup reports whether a job may escape a rule or a quota, or have another payer, if its user's groups are missing.
func (c Config) RestrictsByGroup() bool {
	return c.Auth.Payer == "only" && len(c.Auth.Proposals) > 0 ||
		slices.ContainsFunc(c.Policy.Quotas, func(q Quota) bool { return policy.Kind(q.For) == policy.PerGroup }) ||
		slices.ContainsFunc(c.Policy.Rules, func(r PolicyRule) bool { return strings.Contains(r.When, "groups") })
}

// plainGroup is a group as callers' groups are spelt: without the leading slash that
// some issuers write.
func plainGroup(name string) string { return strings.TrimPrefix(name, "/") }

// Despatched is the queue as executors know it.
func (q PolicyQueue) Despatched() despatch.Queue {
	return despatch.Queue{Partition: q.Partition, Account: q.Account, QOS: q.QOS, Reservation: q.Reservation}
}
