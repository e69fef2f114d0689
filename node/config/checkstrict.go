package config

import (
	"fmt"
	"regexp"
	"strings"
)

// strict reports what a node starts with, and does badly with.
func (k checker) strict(c *Config) {
	k.want(!strings.HasPrefix(c.Data, "~"), "data", "%q would be a directory called ~: write the whole path", c.Data)
	k.queues(c)
	for i, rule := range c.Policy.Rules {
		k.times(fmt.Sprintf("policy.rules[%d].when", i), rule.When)
	}
	for i, m := range c.Tariff.Models {
		k.times(fmt.Sprintf("tariff.models[%d].cost", i), m.Cost)
	}
}

var (
	comparedTime = regexp.MustCompile(`timeOfDay\s*[<>=!]=?\s*["']([^"']*)["']`)
	timeOfDay    = regexp.MustCompile(`^([01][0-9]|2[0-4]):[0-5][0-9]$`)
)

func (k checker) times(key, expression string) {
	for _, mistake := range mistypedTimes(expression) {
		k.want(false, key, "%s", mistake)
	}
}

// mistypedTimes describes the texts with which an expression compares the time of day in vain.
func mistypedTimes(expression string) (mistakes []string) {
	for _, found := range comparedTime.FindAllStringSubmatch(expression, -1) {
		if !timeOfDay.MatchString(found[1]) {
			mistakes = append(mistakes, fmt.Sprintf("timeOfDay is never %q: write hours and minutes with two digits each, as 08:00", found[1]))
		}
	}
	return mistakes
}
