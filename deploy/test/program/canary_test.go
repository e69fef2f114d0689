package program

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// canary marks every secret of the jobs below.
const canary = "CANARY"

// fetchesAllOf returns all that somebody can get of a job, by where it came from. It tries every GET that the API
// describes for a session, so a new one is searched too, and asks for each file that the owner sees.
func (p person) fetchesAllOf(id string, owner person) map[string]string {
	paths := []string{
		"/sessions?proposal=P-7&parts=true", "/sessions?proposal=P-7&rows=true", "/sessions?proposal=P-7&brief=true", "/sessions?partOf=" + id,
		"/history?session=" + id, "/history?proposal=P-7", "/charges", "/queue", "/audit",
		"/ga4gh/tes/v1/tasks/" + id + "?view=FULL", "/ga4gh/wes/v1/runs/" + id, "/ga4gh/wes/v1/runs/" + id + "/tasks",
	}
	described := regexp.MustCompile(`(?m)^  /sessions/\{uuid\}([a-z/]*):`).FindAllSubmatch(p.do("GET", "/openapi.yaml", nil).Body, -1)
	require.Greater(p.t, len(described), 10)
	for _, below := range described {
		paths = append(paths, "/sessions/"+id+string(below[1]))
	}
	var list struct{ Files []struct{ Name string } }
	require.NoError(p.t, json.Unmarshal(p.do("GET", "/sessions/"+id+"/files", nil, as(owner.own)).Body, &list))
	for _, f := range list.Files {
		paths = append(paths, "/sessions/"+id+"/files/"+f.Name)
	}
	all := map[string]string{}
	for _, path := range paths {
		answer, err := p.try("GET", path, nil, as(p.own), header("Accept", "*/*"))
		require.NoError(p.t, err)
		all[path] = string(answer.Body)
	}
	for _, line := range []string{"files ID --download .", "cp -r session:ID/ .", "exec --data session:ID -- grep -r . /input </dev/null"} {
		said := p.types(p.t.TempDir(), "starling "+strings.ReplaceAll(line, "ID", id)+"; grep -r . .")
		all[line] = said.out + said.err
	}
	return all
}

func TestPromise8AColleagueCanFetchNoSecret(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/broken.fits" && r.Method != http.MethodHead && r.Header.Get("Range") == "" {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = io.WriteString(w, "pixels\n")
	}))
	defer web.Close()
	n := startConfigured(t, `engines: [{name: sh, type: SMK, command: [sh, "{workflow}"], version: [echo, "1"], outputs: files}]`)
	alice, bob := n.person("alice", "P-7"), n.person("bob", "P-7")
	const files = `echo "key: CANARY" > config.yaml; echo CANARY > key.txt; `
	workflow := func(result string, status int) string {
		return fmt.Sprintf(`echo ': "key.txt"; echo public > %s; exit %d' > Snakefile; RUN -f Snakefile --engine sh --params config.yaml -- --key=CANARY`, result, status)
	}
	namedAsEarlierClientsDo := func(url, name string) string {
		return fmt.Sprintf(`echo '{"executable": {"kind": "process", "command": ["true"]},
			"data": [{"kind": "simple-data-resource", "meta": {"name": %q}, "location": %q}]}' | RUN -f -`, name, url)
	}
	for _, job := range []struct {
		line      string
		hasResult bool
	}{
		{`RUN -e KEY=CANARY --workdir . --data key.txt --data 'WEB/a.fits?sig=CANARY' --notify WEB/CANARY --output 'out=WEB/to/?sig=CANARY' -- sh -c 'echo public > out/made'`, true},
		{`RUN --array 1-2 -e KEY=CANARY --data 'WEB/{index}.fits?credential=a/b&sig=CANARY' -- sh -c 'echo public > made'`, true},
		{`printf '#!/bin/sh\n#SBATCH --export=KEY=CANARY\n: CANARY; echo public > made\n' > job.sh; RUN job.sh`, true},
		{`RUN --notify WEB/broken.fits?CANARY --output 'out/made=WEB/broken.fits?sig=CANARY' -- sh -c 'echo public > out/made'`, true},
		{namedAsEarlierClientsDo("WEB/broken.fits?sig=CANARY", "broken.fits?sig=CANARY"), false},
		{namedAsEarlierClientsDo("WEB/a.fits?credential=a/b&sig=CANARY", "b&sig=CANARY"), false},
		{workflow("made", 0), true},
		{workflow("outputs/made", 1), true},
	} {
		id := alice.does(files + strings.NewReplacer("RUN", "starling run --share --detach", "WEB", web.URL).Replace(job.line))
		alice.types(t.TempDir(), "starling wait "+id)
		assert.Contains(t, string(n.do("GET", "/sessions/"+id, nil, as(alice.own)).Body), canary, job.line)
		fetched := bob.fetchesAllOf(id, alice)
		fetched["her own crate"] = alice.does("starling provenance " + id) // which she may publish
		assert.Contains(t, fetched["/sessions/"+id+"/provenance"], "urn:uuid:"+id, job.line)
		for from, content := range fetched {
			assert.Empty(t, regexp.MustCompile(".{0,100}"+canary).FindString(content), "%s of %s", from, job.line)
		}
		if job.hasResult {
			assert.Contains(t, fetched["files ID --download ."], "made:public", job.line)
		}
	}
}
