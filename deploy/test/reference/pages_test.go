package reference

import (
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// example finds a command of the manual, and what it is shown to print. Lines that end with a backslash go on.
var example = regexp.MustCompile(`(?m)^    \$ ((?:.*\\\n)*.*)\n((?:    [^$\n].*\n)*)`)

// notHere begin the commands that need what these sites lack, a browser, or a minute. Only their options are checked.
var notHere = []string{
	"make ", "bin/starling serve", "starling login", "export STARLING_NODE", "starling run --image ska:", "starling run --gpus", "starling run --notebook",
	"starling run --attribute", "starling run -f workflow.cwl", "id=$(starling run --detach -- sleep 60)",
}

// skippedPages are the pages whose examples need a terminal, a catalogue, an engine, other programs, or minutes.
var skippedPages = []string{"astronomer.md", "checkpoints.md", "data.md", "imaging.md", "machines.md", "shell.md", "workflows.md"}

// prerequisites are what a reader has done before the commands that begin so.
var prerequisites = map[string]string{
	"starling hold fit":                    "starling run --detach --name fit --array 1-2 --start $LATER -- sleep 600",
	"starling run --name plot --after fit": "starling run --name fit -- true",
	"starling explain -v fit":              "starling run --name fit -- true",
	"starling files merge":                 "starling run --name merge -- python3 merge.py",
	"starling send fit":                    "! starling run --name fit --output fit.csv=https://example.org/refused-once -- python3 fit.py",
	"starling statement --proposal":        "starling run --proposal P-7 -- true",
	"starling dispute counts":              "starling run --name counts --cores 8 -- sleep 1 && await says counts starling history",
}

// readersFiles makes the files that the examples name.
const readersFiles = `
	for f in job calibrate fit plot extract; do printf '#!/bin/sh\necho 5\n' >$f.sh; chmod +x $f.sh; done
	for f in main merge fit one two; do echo "print(5, file=open('fit.csv', 'w'))" >$f.py; done
	echo astropy >requirements.txt
	printf 'COSMOS\nNGC 1275\n' >fields.txt
	printf 'name,ra,dec\nNGC 1275,49.95,+41:30:42\n' >targets.csv
	mkdir images; for f in field0{1,2}.{fits,weight}; do echo $f >images/$f; done
	printf 'name,flux\nM31,3.4\nM33,5.7\nM51,1.2\n' >sources.csv`

// addPages adds the users' pages, and the examples of the help. Their programs are no containers, unless they name an image.
func (f *federation) addPages(t *testing.T, tests table) {
	pages, err := filepath.Glob(filepath.Join(root, "docs/use/*.md"))
	require.NoError(t, err)
	require.Greater(t, len(pages), 8)
	texts := map[string]string{"help": f.examplesOfHelp(t)}
	for _, page := range append(pages, filepath.Join(root, "README.md"), filepath.Join(root, "docs/reference/images.md")) {
		texts[filepath.Base(page)] = read(t, page)
	}
	delete(texts, "proposal.md")
	tests["a committee and a manager/"+f.sites[1].backend] = f.trySemester
	tests["http.md/"+f.sites[0].backend] = f.tryCurl
	for _, page := range skippedPages {
		require.Contains(t, texts, page)
		delete(texts, page)
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		for _, s := range f.sites[:2] {
			if examples := example.FindAllStringSubmatch(texts[name], -1); len(examples) > 0 {
				tests[name+"/"+s.backend] = func(t *testing.T) { f.tryExamples(t, s, examples) }
			}
		}
	}
}

// tryCurl goes from upload to download as a portal would. The tokens here may not outlast a job's wait.
func (f *federation) tryCurl(t *testing.T) {
	script := "printf 'M51\\nM31\\n' >sources.csv\n"
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(read(t, root, "docs/use/http.md"), -1) {
		script += `[ -z "$job" ] || starling wait $job; TOKEN=$(token)` + "\n" + block[1]
	}
	f.astronomer(t, f.sites[0]).do(t, script+`says '^M31 M51' cat sorted.csv`)
}

// examplesOfHelp returns them as a page would show them.
func (f *federation) examplesOfHelp(t *testing.T) string {
	var page strings.Builder
	for _, command := range []string{"run", "offers", "files", "explain", "sessions", "history"} {
		_, text, _ := strings.Cut(f.asRoot(t, command, "--help"), "Examples:\n")
		text, _, _ = strings.Cut(text, "\n\n")
		require.NotEmpty(t, text, command)
		for typed := range strings.Lines(strings.ReplaceAll(text, "\\\n", "")) {
			page.WriteString("    $ " + strings.TrimSpace(typed) + "\n")
		}
	}
	return page.String()
}

var (
	jobID  = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}`)
	someID = regexp.MustCompile(`\b[0-9a-f]{8}-[0-9a-f]{4}[0-9a-f-]*|\bUUID\b|\bREF\b`)
)

func (f *federation) tryExamples(t *testing.T, s *site, examples [][]string) {
	u := f.astronomer(t, s)
	write(t, filepath.Join(u.dir, "request.yaml"), regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(read(t, root, "docs/use/requests.md"))[1])
	last := jobID.FindString(u.do(t, readersFiles+"\nstarling run --name counts -- sh -c 'echo 5 > counts.txt'"))
	here := strings.NewReplacer("https://example.org", exampleOrg(t), "http://127.0.0.1:7733", s.url, "jodrell", s.name, "--site uksrc", "--site "+s.name, "home:obs1", "home@"+s.name+":obs1",
		"--image debian:stable-slim", "--image "+f.image).Replace
	for _, e := range examples {
		typed, want := someID.ReplaceAllString(here(e[1]), last), 0
		for begins, line := range prerequisites {
			if strings.HasPrefix(e[1], begins) {
				u.do(t, here(line))
			}
		}
		if strings.HasPrefix(e[1], "starling release fit") { // its runs would keep Slurm's machine from the rows that need all of it
			defer u.do(t, "starling cancel fit")
		}
		switch {
		case slices.ContainsFunc(notHere, func(begins string) bool { return strings.HasPrefix(e[1], begins) }):
			if typed, _, _ = strings.Cut(typed, " -- "); !strings.HasPrefix(typed, "starling ") {
				continue
			}
			typed += " --help"
		case strings.Contains(e[2], "    NO: "):
			want = 1
		case strings.Contains(typed, "--image "):
			typed = "SITE=jpsrc " + typed
		}
		printed, status := u.try(t, "[ ! -f .set ] || . ./.set\n"+typed+"\nstatus=$?; set | grep '^[a-z]=' >.set; exit $status") // as in one shell
		assert.Equal(t, want, status, "$ %s\n%s", typed, printed)
		if offer := jobID.FindString(printed); offer != "" && strings.HasPrefix(typed, "starling offers") {
			last = offer
		}
	}
}

// exampleOrg returns the URL of a server that has a table at every path, and takes uploads.
func exampleOrg(t *testing.T) string {
	table := read(t, root, "deploy/examples/hubble/hubble1929.csv")
	var refused atomic.Bool
	return serve(t, "127.0.0.1", func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.Method != http.MethodPut {
			_, _ = io.WriteString(w, table)
		} else if r.URL.Path == "/refused-once" && !refused.Swap(true) {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
}
