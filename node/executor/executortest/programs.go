package executortest

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"strings"

	"starling/api/ivoa"
)

// Command is an executable of the kind process.
func Command(argv ...string) jsontext.Value {
	value, _ := json.Marshal(map[string]any{"kind": ivoa.KindProcess, "command": argv})
	return value
}

// Program is a Suite's Program for backends that run processes.
func Program(seconds float64, exit int) jsontext.Value {
	return Command("/bin/sh", "-c", fmt.Sprintf("sleep %v; exit %d", seconds, exit))
}

// Dd is dd(1) with a buffer of huge pages, where it has a large one: to fill a GiB of small ones
// takes seconds on some machines.
const Dd = "GLIBC_TUNABLES=glibc.malloc.hugetlb=1 dd"

// Does is a Suite's Does for backends that run processes: a shell does it.
func Does(own map[string]any, steps ...string) jsontext.Value {
	var script strings.Builder
	for _, step := range steps {
		parts := append(strings.SplitN(step, ":", 3), "", "")
		switch parts[0] {
		case "copy":
			script.WriteString("cat\n")
		case "read":
			fmt.Fprintf(&script, "cat '%s' || exit\n", parts[1])
		case "write":
			fmt.Fprintf(&script, "printf %%s '%s' >'%s' || exit\n", parts[2], parts[1])
		case "link":
			fmt.Fprintf(&script, "ln -s '%s' '%s' || exit\n", parts[2], parts[1])
		case "environment":
			script.WriteString("env\n")
		case "spare": // memory: it is held, without any work, as nobody reads
			fmt.Fprintf(&script, "%s if=/dev/zero bs=%sM count=1 | sleep 100\n", Dd, parts[2])
		case "saves":
			fmt.Fprintf(&script, "trap 'sleep 1; printf saved >%s; exit' TERM; echo ready; while :; do sleep 0.1; done\n", parts[1])
		default:
			panic(step)
		}
	}
	all := map[string]any{"kind": ivoa.KindProcess, "command": []string{"/bin/sh", "-c", script.String()}}
	maps.Copy(all, own)
	value, _ := json.Marshal(all)
	return value
}
