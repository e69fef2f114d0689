//go:build linux

package podagent

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

func TestUsageLeavesOutCachedFilesAndTheAgent(t *testing.T) {
	for version, files := range map[string]map[string]string{
		"v1": {"memory/memory.stat": "total_cache 99999\ntotal_rss 5024\ntotal_shmem 300\n", "cpuacct/cpuacct.usage": "7000\n"},
		"v2": {"memory.stat": "anon 5024\nfile 99999\nshmem 300\n", "cpu.stat": "usage_usec 7\nuser_usec 5\n"},
	} {
		root := fstest.MapFS{"proc/self/status": {Data: []byte("Name:\tstarling\nRssAnon:\t 1 kB\n")}}
		var answers strings.Builder
		assert.Error(t, measure(root, strings.NewReader("\n"), &answers), "without a cgroup")
		for name, text := range files {
			root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text)}
		}
		assert.NoError(t, measure(root, strings.NewReader("\n\n"), &answers))
		assert.Equal(t, "7000 4300\n7000 4300\n", answers.String(), version)
	}
}
