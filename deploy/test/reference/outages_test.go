package reference

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var stall = flag.Duration("stall", 5*time.Minute, "how long the file server is stopped")

// cachingRows run their steps on two machines.
var cachingRows = []row{
	{name: "a directory that was replaced", script: `
		mkdir obs; echo raw >obs/v; starling cp -r obs home@$SITE:; step() { starling run --cores 9 --workdir home@$SITE:obs -- sh -c "$1"; }
		step 'cat v'; starling mv home@$SITE:obs home@$SITE:backup; starling cp -r obs home@$SITE:; step 'echo changed >v'
		says '^raw changed $' starling cp home@$SITE:backup/v home@$SITE:obs/v -
		starling rm -r home@$SITE:obs; starling cp -r obs home@$SITE:; step 'grep raw v'`},
	{name: "an input that was replaced", script: `
		for version in 1 2; do
			mkdir -p set; { echo $version; head -c 20000000 /dev/zero; } >set/vis; starling cp -r set home@$SITE:
			says "^$version $version \$" starling exec --cores 9 --data home@$SITE:set/ --data home@$SITE:set/vis -- head -qn1 /input/set/vis /input/vis </dev/null
			starling mv home@$SITE:set home@$SITE:set$version
		done`},
	{name: "a file of the step before", script: `
		step() { starling run --workdir home@$SITE:chain "$@"; }
		step --cores 9 -- test ! -e done; refused 'no ' starling ls home@$SITE:chain/done
		step --gpus 1 -- touch done; step --cores 9 -- test -e done; starling ls home@$SITE:chain/done`},
	{name: "files that have just grown", script: `
		echo raw >vis; starling run --workdir . --sync -- sh -c 'echo flagged >>vis'; says '^raw flagged $' cat vis
		starling cp vis home@$SITE:grown/; starling run --workdir home@$SITE:grown --script-only -- sh -c 'echo imaged >>vis'
		starling cp -r home@$SITE:grown .; says '^raw flagged imaged $' cat grown/vis`},
	{name: "the end of the output", script: `
		for try in 1 2 3; do starling run -- sh -c 'echo a; sleep 4.6; echo b' >out; says '^a b $' cat out; done`},
	{name: "a job on both machines", script: `
		says '1 of 2' starling exec --machines 2 -- sh -c 'echo $STARLING_RANK of $STARLING_MACHINES' </dev/null`},
}

// beginChain leaves a step running, and a second one waiting for it.
const beginChain = `
	submit --name first --cores 9 --workdir home@$SITE:obs --output /output -- sh -c '
		echo first >>log; echo ready; until ls | grep -q go; do sleep 0.2; done; sleep 10; echo image >/output/image; echo done'
	submit --name second --gpus 1 --workdir home@$SITE:obs --after first -- sh -c 'echo second >>log'
	prints first ready
`

// endFirstStep has that step end in ten seconds.
const endFirstStep = `echo >go; starling cp go home@$SITE:obs/`

const checkChain = `
	starling wait first second; says '^first second $' starling cp home@$SITE:obs/log -
	says '^image $' starling cp session:first/output/image -; says '^ready done $' logs first
	if starling history | grep -E 'STALLED|FAILED|ABANDONED'; then fail "an attempt was lost"; fi`

func TestPromise28TheFileSystemCachesVanishesAndStalls(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("only root can mount a network file system")
	}
	f := start(t, "auto", unequalMachines(), nil)
	f.logInStaff(t)
	t.Run("outage/a stall", f.stallServer) // first, while the other federations keep the processors busy
	caching := table{}
	for _, r := range cachingRows {
		caching["caching/"+r.name] = func(t *testing.T) { f.astronomer(t, f.sites[0]).do(t, r.script) }
	}
	caching.run(t, make(chan struct{}, len(caching)))
	t.Run("outage/lost mounts", f.loseMounts)
	t.Run("outage/a full volume", f.fillVolume)
}

// checkOutageIsTold wants the answers of a site whose directory is unavailable.
func (f *federation) checkOutageIsTold(t *testing.T, u *user) {
	u.do(t, fmt.Sprintf(`URL=%s; await says 'shared directory' curl -sm5 $URL/readyz; await says 'shared directory' starling offers --estimate -- true
		for method in GET PUT; do says '^503$' curl -sm4 -X $method -o /dev/null -w '%%{http_code}' -H "Authorization: Bearer $(token)" $URL/home/obs/go; done`, f.sites[0].url))
}

func (f *federation) loseMounts(t *testing.T) {
	u := f.astronomer(t, f.sites[0])
	u.do(t, beginChain+endFirstStep)
	func() {
		for _, name := range []string{"node", "executor"} {
			f.clients[name].Unmount()
			defer f.clients[name].Mount()
		}
		f.slurm.AwaitIdle()
		f.checkOutageIsTold(t, u)
	}()
	u.do(t, checkChain)
	written, err := os.ReadDir(f.volume.MountPoint)
	require.NoError(t, err)
	assert.Empty(t, written, "the bare mount point")
}

func (f *federation) fillVolume(t *testing.T) {
	u := f.astronomer(t, f.sites[0])
	u.do(t, `submit --name prints -- sh -c 'echo ok; sleep 12; head -c 20000 /dev/zero'; prints prints ok`)
	func() {
		defer f.volume.Fill()()
		f.slurm.AwaitIdle()
	}()
	u.do(t, `refused FAILED starling wait prints; says "output can't be saved in full" starling explain prints`)
}

// stallServer stops the file server under a chain and the imaging tutorial, and starts the node meanwhile.
func (f *federation) stallServer(t *testing.T) {
	s := f.sites[0]
	u := f.astronomer(t, s)
	require.NoError(t, os.CopyFS(u.dir, os.DirFS(filepath.Join(root, "deploy/examples/catalogue"))))
	var before, after string
	for _, e := range example.FindAllStringSubmatch(read(t, root, "docs/use/imaging.md"), -1) {
		if strings.Count(before, "starling run") < 3 {
			before += e[1] + "\n"
		} else {
			after += e[1] + "\n"
		}
	}
	u.do(t, beginChain+before+endFirstStep)
	restart := f.killNode(t, s) // a process that hangs in FUSE can't be killed
	func() {
		defer f.volume.Stall()()
		over := time.After(*stall)
		restart()
		f.checkOutageIsTold(t, u)
		<-over
	}()
	assert.Contains(t, u.do(t, after), "8 sources in 4 images")
	u.do(t, checkChain)
}
