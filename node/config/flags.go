package config

import (
	"errors"
	"strings"
)

// ErrCapacity says that a text is no list of capacities.
var ErrCapacity = errors.New("want cores=8,memory=16,storage=100,gpus=0 (GiB)")

// CapacityFlags turns "cores=8,memory=16" into one Flag for each resource.
func CapacityFlags(name, text string) ([]Flag, error) {
	var flags []Flag
	for part := range strings.SplitSeq(text, ",") {
		resource, amount, found := strings.Cut(strings.TrimSpace(part), "=")
		if !found || resource == "" {
			return nil, &Error{Source: name, Problem: ErrCapacity.Error()}
		}
		flags = append(flags, Flag{Name: name, Key: "capacity." + resource, Value: amount})
	}
	return flags, nil
}
