package skaha

import (
	"encoding/json/v2"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
)

// choices are the sizes that sessions may have, each in ascending order.
type choices struct{ cores, memory, gpus []int64 }

// choicesOf reads a context document, also one of the version before the first.
func choicesOf(text string) (choices, error) {
	type options struct {
		Options []int64 `json:"options"`
	}
	var document struct {
		Cores  options `json:"cores"`
		Memory options `json:"memoryGB"`
		GPUs   options `json:"gpus"`

		OldCores  []int64 `json:"availableCores"`
		OldMemory []int64 `json:"availableRAM"`
		OldGPUs   []int64 `json:"availableGPUs"`
	}
	if err := json.Unmarshal([]byte(text), &document); err != nil {
		return choices{}, fmt.Errorf("read the sizes of the platform's sessions: %w", err)
	}
	sorted := func(now, old []int64) []int64 {
		all := append(now, old...)
		slices.Sort(all)
		return slices.Compact(all)
	}
	c := choices{sorted(document.Cores.Options, document.OldCores), sorted(document.Memory.Options, document.OldMemory), sorted(document.GPUs.Options, document.OldGPUs)}
	if len(c.cores) == 0 || len(c.memory) == 0 {
		return choices{}, fmt.Errorf("the platform doesn't report which session sizes it allows")
	}
	return c, nil
}

// hold is the smallest size that holds what is booked. The error is for users.
func (c choices) hold(booked despatch.Capacity) (cores, memory, gpus int64, err error) {
	pick := func(what string, from []int64, least int64) int64 {
		for _, size := range from {
			if size >= least {
				return size
			}
		}
		if err == nil {
			err = fmt.Errorf("a session here can't have %d %s: the allowed sizes are %s", least, what, list(from))
		}
		return 0
	}
	cores = pick("cores", c.cores, max(1, booked.Cores))
	memory = pick("GiB of memory", c.memory, max(1, booked.Memory))
	if booked.GPUs > 0 {
		gpus = pick("GPUs", c.gpus, booked.GPUs)
	}
	return cores, memory, gpus, err
}

// list writes numbers for people.
func list(all []int64) string {
	if len(all) == 0 {
		return "none"
	}
	words := make([]string, len(all))
	for n, size := range all {
		words[n] = fmt.Sprint(size)
	}
	return strings.Join(words, ", ")
}
