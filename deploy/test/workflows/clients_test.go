package workflows

import (
	"crypto/sha1"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/tes"
	"starling/deploy/test/launch"
)

// reader follows the manual's section on clients, in a directory of a store that has the page's files.
type reader struct {
	user
	dir string
}

func newReader(t *testing.T) reader {
	t.Helper()
	at := started(t)[1]
	dir := workplace(t, at, "scatter")
	saveExamples(t, dir)
	return reader{as(t, regexp.MustCompile(`\W`).ReplaceAllString(t.Name(), ""), at), dir}
}

// starts types the manual's command for a client. Its standard output goes to the file "told".
func (r reader) starts(client string, env ...string) *launch.Process {
	r.t.Helper()
	lines := regexp.MustCompile(`(?m)^(    export .*\n)*    `+client+` .*`).FindAllString(read(r.t, clientsPage), -1)
	require.Len(r.t, lines, 1, "the manual's commands for %s", client)
	save(r.t, r.dir, "typed.sh", lines[0])
	return types(r.t, r.dir, "sh typed.sh >told", append(env, "STARLING_NODE="+r.at.URL, "TOKEN="+r.token)...)
}

// tasks are the reader's own. A client that sends no token makes none.
func (r reader) tasks() []tes.Task { return r.called("") }

const hubbleResult = "422.666 +- 48.6668\n"

func TestTheManualsCommandForToil(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "toil-cwl-runner", "bwrap")
	r := newReader(t)
	oneGroup := strings.Replace(read(t, r.dir, "hubble.yaml"), "0, 1, 2, 3", "0", 1) // each step of Toil takes seconds
	put(t, r.dir, map[string]string{"hubble.yaml": oneGroup, "in.yaml": oneGroup})
	well(t, r.starts("toil-cwl-runner"))
	assert.Equal(t, wanted(t, r.dir, "hubble.cwl"), sums(t, read(t, r.dir, "told")))
	assert.NotEmpty(t, r.tasks())
}

func TestTheManualsCommandForWES(t *testing.T) {
	t.Parallel()
	installed(t, "cwltool", "toil-wes-cwl-runner")
	r := newReader(t)
	well(t, r.starts("toil-wes-cwl-runner"))
	assert.Equal(t, map[string]string{"K.txt": fmt.Sprintf("sha1$%x", sha1.Sum([]byte(hubbleResult)))}, sums(t, read(t, r.dir, "told")))
	jobs := types(t, r.dir, "starling jobs", "STARLING_NODE="+r.at.URL, "STARLING_TOKEN="+r.token)
	well(t, jobs)
	assert.Contains(t, jobs.Said(), "COMPLETED", "the run belongs to the token's user")
}

func TestTheManualsCommandForSnakemake7(t *testing.T) {
	t.Parallel()
	installed(t, "snakemake", "python", "bwrap")
	r := newReader(t)
	save(t, r.dir, "Snakefile", "rule copy:\n  input: 'hubble1929.csv'\n  output: 'copy.csv'\n  shell: 'cp {input} {output}'\n")
	well(t, r.starts("snakemake"))
	assert.Equal(t, read(t, r.dir, "hubble1929.csv"), read(t, r.dir, "copy.csv"))
	assert.Len(t, r.tasks(), 1)
}

// The version of py-tes that the engines' plugins require reads strictly, and sends a password even if it has none.
func TestPyTESRunsATaskWithoutAToken(t *testing.T) {
	t.Parallel()
	installed(t, "python3", "bwrap")
	at, dir := started(t)[1], t.TempDir()
	save(t, dir, "client.py", `import sys, tes, time
client = tes.HTTPClient(sys.argv[1])
print(client.get_service_info().storage)
task = client.create_task(tes.Task(executors=[tes.Executor(image="lofar/pipeline", command=["echo", "Vega"])]))
while client.get_task(task).state in ("QUEUED", "INITIALIZING", "RUNNING"):
    time.sleep(0.1)
print(client.get_task(task, "FULL").logs[0].logs[0].stdout)
`)
	client := types(t, dir, "python3 client.py "+at.URL)
	well(t, client)
	assert.Contains(t, client.Said(), "file://"+shared(at.Name))
	assert.Contains(t, client.Said(), "Vega")
}
