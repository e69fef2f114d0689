package machines

import (
	"crypto/rand"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOnSlurm(t *testing.T) {
	t.Parallel()
	s := onSlurm(t)
	s.everywhere(t)
	t.Run("scripts do what they do under Slurm", s.compareScripts)
	t.Run("launchers", s.launchers)
	t.Run("MPI", func(t *testing.T) { s.mpiTable(t, debianMPI()) })
	t.Run("a small machine doesn't count", func(t *testing.T) {
		_, said, status := s.typed(t, "", "starling exec --machines 3 --cores 2 -- true")
		assert.NotZero(t, status)
		assert.Contains(t, strings.Join(strings.Fields(said), " "), "at most 2 of that size")
	})
}

func TestOnTwoExecutors(t *testing.T) {
	t.Parallel()
	s, containers := inContainers(t)
	s.everywhere(t)
	t.Run("files of one name are both kept", func(t *testing.T) {
		dir := t.TempDir()
		id := s.must(t, dir, `run --detach --machines 2 -- sh -c 'echo $STARLING_RANK > rank; echo > same'`)
		s.must(t, dir, "wait "+id)
		s.must(t, dir, "files "+id+" --download .")
		assert.Equal(t, map[string]string{"rank": "0\n", "rank.rank-1": "1\n", "same": "\n"}, results(t, dir))
	})
	t.Run("the node is killed meanwhile", func(t *testing.T) {
		id, mark := s.sleeper(t, "", `echo up; while [ ! -e /tmp/$0 ]; do sleep 0.2; done`)
		s.node.Kill()
		require.NoError(t, s.node.Start())
		s.ready(t)
		for _, c := range containers {
			docker(t, "exec", c, "touch", "/data/executor/work/"+id+".1/tmp/"+mark)
		}
		s.must(t, "", "wait "+id)
		assert.Len(t, s.history(t, id), 1)
	})
}

// everywhere checks what holds at every site.
func (s *site) everywhere(t *testing.T) {
	t.Run("the manual", func(t *testing.T) { s.manual(t, debianMPI()) })
	t.Run("each has the inputs, and the results of all come back for one charge", s.filesAndCharge)
	t.Run("a shell opens on the first machine", func(t *testing.T) {
		id := s.must(t, "", "run --detach --machines 2 --for 10m -- sleep 600")
		defer s.must(t, "", "cancel "+id)
		await(t, "the job accepts a shell", func() bool { _, _, status := s.typed(t, "", "starling shell "+id+" -- true"); return status == 0 })
		assert.Equal(t, "machine-0", s.must(t, "", "shell "+id+" -- uname -n"))
	})
	t.Run("a rank is killed", func(t *testing.T) {
		mark := rand.Text()
		_, said, status := s.typed(t, "", `starling exec --machines 2 --mpi -- python3 -c '
import os, time
from mpi4py import MPI
if MPI.COMM_WORLD.bcast(1) == MPI.COMM_WORLD.rank: os.kill(os.getpid(), 9)
time.sleep(1000)' `+mark)
		assert.Equal(t, 137, status, said)
		s.nothingLeft(t, mark)
	})
	t.Run("a machine exceeds its memory", func(t *testing.T) {
		mark := rand.Text()
		_, said, status := s.typed(t, "", `starling exec --machines 2 -- python3 -c '
import os, time
if os.environ["STARLING_RANK"] == "1": kept = b"x" * (1200 << 20)
time.sleep(1000)' `+mark)
		assert.NotZero(t, status)
		assert.Regexp(t, `(?s)machine\s+1.*memory`, said)
		s.nothingLeft(t, mark)
	})
	t.Run("cancel stops all, and others can't connect meanwhile", func(t *testing.T) {
		const knock = `import socket, sys; print(socket.socket().connect_ex((sys.argv[1], 4711)) == 0)`
		id, mark := s.sleeper(t, "", `python3 -c "import socket, time; s = socket.create_server((\"\", 4711)); print(\"up\", flush=True); time.sleep(1000)" $0`)
		// The addresses are the same in each private network, so this knocks at the second session's own machines.
		assert.Equal(t, "[0] False\n[1] False", sorted(s.must(t, "", "exec --machines 2 -- python3 -c '"+knock+"' machine-1")))
		s.must(t, "", "cancel "+id)
		s.nothingLeft(t, mark)
	})
}

// sleeper starts a script on two machines, and waits until it has printed "up" on both. The mark is its $0.
func (s *site) sleeper(t *testing.T, dir, script string) (id, mark string) {
	mark = rand.Text()
	id = s.must(t, dir, "run --detach --machines 2 -- sh -c '"+script+"' "+mark)
	await(t, "both machines run", func() bool {
		out, _, _ := s.typed(t, "", "starling logs "+id)
		return sorted(out) == "[0] up\n[1] up"
	})
	require.NotEmpty(t, processes(mark))
	return id, mark
}

func (s *site) nothingLeft(t *testing.T, mark string) {
	await(t, "nothing is left", func() bool { return len(processes(mark)) == 0 && s.idle() })
}

// processes lists the command lines that have a word, also those in containers.
func processes(mark string) (found []string) {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, file := range files {
		if line, _ := os.ReadFile(file); strings.Contains(string(line), mark) {
			found = append(found, string(line))
		}
	}
	return found
}

func sorted(text string) string {
	return strings.Join(slices.Sorted(strings.SplitSeq(strings.TrimSpace(text), "\n")), "\n")
}

func (s *site) manual(t *testing.T, m mpi) {
	page, err := os.ReadFile("../../../docs/use/machines.md")
	require.NoError(t, err)
	dir := t.TempDir()
	for _, block := range regexp.MustCompile("(?s)```(?:python|sh)\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		name := regexp.MustCompile(`\w+\.(?:py|sh)`).FindString(block[1]) // its first comment has it
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(block[1]), 0o755))
	}
	examples := regexp.MustCompile(`(?m)^    \$ (starling exec .*)\n((?:    .+\n)+)`).FindAllStringSubmatch(string(page), -1)
	require.Len(t, examples, 4)
	for _, example := range examples {
		out, said, status := s.typed(t, dir, strings.Replace(example[1], "exec", "exec --env PATH="+m.path, 1))
		assert.Zero(t, status, "%s:\n%s", example[1], said)
		assert.Equal(t, sorted(strings.ReplaceAll(example[2], "    ", "")), sorted(out), "%s:\n%s", example[1], said)
	}
}

func (s *site) filesAndCharge(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "in.txt"), []byte("cube"), 0o644))
	id := s.must(t, dir, `run --detach --machines 2 --cores 2 --data in.txt --output /output -- sh -c 'mkdir -p /output/d; cp /input/in.txt /output/d/$STARLING_RANK'`)
	s.must(t, dir, "wait "+id)
	out := t.TempDir()
	s.must(t, out, "files "+id+" --download .")
	assert.Equal(t, map[string]string{"output/d/0": "cube", "output/d/1": "cube"}, results(t, out))
	entries := s.history(t, id)
	require.Len(t, entries, 1)
	used := map[string]float64{}
	for _, r := range entries[0].Resources {
		used[r.Name], _ = strconv.ParseFloat(r.Amount, 64)
	}
	assert.InEpsilon(t, 2*used["memory-gib-seconds"], used["core-seconds"], 0.01)
	assert.Positive(t, used["core-seconds"])
}

func results(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if name, _ := filepath.Rel(dir, path); err == nil && !info.IsDir() && name != "stdout" && name != "stderr" {
			text, _ := os.ReadFile(path)
			all[name] = string(text)
		}
		return err
	}))
	return all
}

type entry struct {
	Phase     string
	Resources []struct{ Name, Amount string }
}

// history returns the attempts at a session that have completed.
func (s *site) history(t *testing.T, id string) (entries []entry) {
	var text string
	await(t, "the history has the end", func() bool {
		text = s.must(t, "", "history -o jsonl --session "+id)
		return strings.Contains(text, `"COMPLETED"`)
	})
	for line := range strings.Lines(text) {
		var e entry
		require.NoError(t, json.Unmarshal([]byte(line), &e), line)
		if e.Phase == "COMPLETED" { // another attempt may have found its port taken
			entries = append(entries, e)
		}
	}
	return entries
}
