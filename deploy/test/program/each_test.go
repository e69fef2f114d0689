package program

import (
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/ruciotest"
	"starling/node/data/catalogue/s3/s3test"
	"starling/node/data/catalogue/vospace/vospacetest"
)

// sitesOfRuns lists the site of each run of an array, by the run's name.
func (n *Node) sitesOfRuns(array string) map[string]string {
	var list struct{ Rows []struct{ Name, Site string } }
	n.do("GET", "/sessions?phase=COMPLETED&partOf="+array, nil, header("Accept", "application/vnd.starling.rows+json")).into(n.t, &list)
	sites := map[string]string{}
	for _, row := range list.Rows {
		sites[row.Name] = row.Site
	}
	return sites
}

func TestARunForEachFileAndTheStepAfterItAtThreeSites(t *testing.T) {
	t.Parallel()
	f, lake, tokenOf := jobSites(t)
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]

	t.Run("a broken image is mended, and all are merged", func(t *testing.T) {
		images := t.TempDir()
		write := func(name, text string) {
			require.NoError(t, os.WriteFile(filepath.Join(images, name), []byte(text+"\n"), 0o600))
		}
		write("m1.fits", "stars 1")
		write("m2.fits", "noise")
		write("m3.fits", "stars 3")
		first := a.must("--proposal", "P-8", "run", "--detach", "--name", "extract", "--site", "a,b", "--each", images+"/*.fits", "--",
			"sh", "-c", `test "$(ls /input)" = {name} && grep stars "$STARLING_FILE" > {stem}.cat`)
		merge := []string{"--site", "c", "--data", "session:extract", "--", "sh", "-c", "cd /input/extract && grep stars */*.cat"}
		waiting := c.starling(append([]string{"run", "--name", "merge"}, merge...)...)
		assert.Equal(t, 1, waiting.status, "nothing is merged of an array that has failed: %s", waiting.out)
		assert.Contains(t, a.starling("sessions", first).err, "run 2 (m2.fits) has FAILED")
		assert.Equal(t, "1/m1.cat:stars 1\n3/m3.cat:stars 3", c.must(append([]string{"run", "--after-any", "extract"}, merge...)...))

		bob := as(tokenOf("bob", "proposals/P-7"))
		for _, n := range []*Node{a, b} {
			assert.Equal(t, 404, n.do("POST", "/sessions/"+first+"/rerun?failed=true", nil, bob).Status)
		}
		write("m2.fits", "stars 2")
		write("m3.fits", "stars, but this run has completed")
		again := b.must("rerun", "extract", "--failed", "--detach")
		assert.Equal(t, "1/m1.cat:stars 1\n2/m2.cat:stars 2\n3/m3.cat:stars 3", c.must(append([]string{"run"}, merge...)...))
		assert.Len(t, c.sitesOfRuns(again), 3)
		assert.NotContains(t, fmt.Sprint(c.sitesOfRuns(again)), ":c", "a rerun keeps --site")
		assert.Contains(t, string(b.do("GET", "/sessions/"+again+"/submission", nil).Body), `"P-8"`, "and who pays")
		results := t.TempDir()
		c.must("files", "extract", "--all", "-d", results)
		found, err := filepath.Glob(results + "/*/*.cat")
		require.NoError(t, err)
		assert.Len(t, found, 3)

		stolen := work{command: sh("true")}.with(object{"data": []object{{"kind": "simple-data", "location": "session:" + again}}})
		assert.Equal(t, 404, c.do("POST", "/direct", stolen, bob).Status)
	})

	t.Run("the runs of a dataset go to their files", func(t *testing.T) {
		var files []ruciotest.ID
		for _, name := range []string{"one.fits", "two.fits", "notes.txt"} {
			files = append(files, ruciotest.ID{Scope: "ska", Name: name})
			lake.Put(ruciotest.File{
				ID: files[len(files)-1], Bytes: int64(len(name)), Open: func() io.ReadSeeker { return strings.NewReader(name) }, Copies: map[string]string{"CAM": ""},
			})
		}
		lake.Collect(ruciotest.ID{Scope: "ska", Name: "obs"}, files...)
		id := a.submit("--each ska:obs/*.fits", "sh", "-c", "ls /input; cat {file}")
		a.must("wait", id)
		assert.ElementsMatch(t, []string{"1: one.fits", "1: one.fits", "2: two.fits", "2: two.fits"}, strings.Split(a.must("logs", id), "\n"))
		assert.Equal(t, map[string]string{"": "c"}, a.sitesOfRuns(id))
	})

	t.Run("files that another site is yet to write", func(t *testing.T) {
		g := newGate(t)
		split := b.submit("--site b --output /o=starling://b/home/parts/", "bash", "-c", g.program()[2]+"; mkdir /o/x.ms; echo x > /o/x.ms/table; echo y > /o/y")
		each := a.submit("--after "+split+" --each starling://b/home/parts", "grep", "-rH", ".", "{file}")
		g.began(1)
		g.Open()
		a.must("wait", each)
		assert.ElementsMatch(t, []string{"1: /input/x.ms/table:x", "2: /input/y:y"}, strings.Split(a.must("logs", each), "\n"))
	})
}

func TestARunForEachFileOfABucketOrAVOSpace(t *testing.T) {
	t.Parallel()
	space, bucket := vospacetest.New(t), &s3test.Service{Public: true, Page: 2, Objects: map[string]string{}}
	for name, content := range map[string]string{"50% é.fits": "one\n", "b.fits": "two\n", "notes.txt": "", "deep/c.fits": ""} {
		space.Put("home/ada/obs/"+name, content)
		bucket.Objects["obs/"+name] = content
	}
	service := httptest.NewServer(bucket)
	t.Cleanup(service.Close)
	n := newNode(t, filepath.Join(t.TempDir(), "data"))
	require.NoError(t, os.WriteFile(n.Data+".yaml", fmt.Appendf(nil, "%s\nresults: {vospaces: {%s: %q}}\ntransfers: {start: 0s}\n", prices, space.Authority, space.URL+"/vospace"), 0o600))
	n.Start()
	for _, dir := range []string{"s3+" + service.URL + "/bucket/obs", "vos://example.org~vospace/home/ada/obs"} {
		id := n.submit("--each "+dir+"/*.fits", "sh", "-c", `cat "$STARLING_FILE" && test $(find /input -type f | wc -l) = 1`)
		n.must("wait", id)
		assert.ElementsMatch(t, []string{"1: one", "2: two"}, strings.Split(n.must("logs", id), "\n"), dir)
		assert.Contains(t, n.starling("run", "--each", dir+"/*.none", "--", "true").err, `such as "50% é.fits"`)
	}
	both := n.submit("--each s3+"+service.URL+"/bucket/obs/**/c.fits --each vos://example.org~vospace/home/ada/obs/b*", "sh", "-c", `test "$(find /input -type f)" = {file} && echo {name}`)
	n.must("wait", both)
	assert.ElementsMatch(t, []string{"1: c.fits", "2: b.fits"}, strings.Split(n.must("logs", both), "\n"))
}
