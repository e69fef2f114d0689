package consensustest

import (
	"os"
	"strconv"
	"testing"
)

// Seeds returns the seeds of a storm: count of them, from first. STORM_SEED and STORM_COUNT replace the two
// numbers. `make explore` finds the tests that call it.
func Seeds(t testing.TB, first, count uint64) (seeds []uint64) {
	t.Helper()
	first = setting(t, "STORM_SEED", first)
	for i := range setting(t, "STORM_COUNT", count) {
		seeds = append(seeds, first+i)
	}
	return seeds
}

func setting(t testing.TB, name string, fallback uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s must be a whole number: %v", name, err)
	}
	return n
}
