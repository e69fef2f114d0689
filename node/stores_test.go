package node

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/consensus/consensustest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/config"
	"starling/node/filestore"
	"starling/node/site"
)

// withHomes gives users a home at each node of a field, and its executors what they need to
// stage what is there.
func withHomes(t *testing.T, names ...identity.NodeName) *field {
	f := newField(t, names, func(o *site.Options) {
		withUserFiles(t)(o)
		o.Home = consensustest.Dir(t)
	})
	for _, w := range f.worlds {
		_, _, err := w.Dispatch.Register(context.Background(), builtIn, despatch.Registration{
			Name: "process", Kinds: append([]string{despatch.KindLive}, testKinds...), Schemes: []string{despatch.SchemeSent},
			Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100},
		})
		require.NoError(t, err)
	}
	return f
}

func homeAt(node identity.NodeName, path string) ivoa.Stored {
	return ivoa.Stored{Node: string(node), Store: ivoa.StoreHome, Path: path}
}

// keeps puts a file into a user's home.
func (w *world) keeps(caller identity.Caller, path, text string) {
	home, err := w.Stores.Open(caller, homeAt(w.options.Name, path), filestore.ToWrite)
	require.NoError(w.t, err)
	_, err = home.Write(context.Background(), path, strings.NewReader(text), int64(len(text)))
	require.NoError(w.t, err)
}

// reads has a session read what is at a location, mounted at /shared.
func reads(location string, mode ivoa.VolumeMode) func(*ivoa.ExecutionRequest) {
	return func(req *ivoa.ExecutionRequest) {
		d := &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)}
		d.Kind = ivoa.KindSimpleData
		d.NeedMeta().Name = "it"
		req.Data = append(req.Data, d)
		v := &ivoa.SimpleVolumeMount{Path: "/shared", Resource: "it", Mode: mode}
		v.Kind = ivoa.KindSimpleVolume
		c := req.Compute.Mounted()
		c.Volumes = append(c.Volumes, v)
	}
}

// aliceLender lends what is hers: each node of a field has a record of its own, which doesn't
// tell whose session it is.
type aliceLender struct{ at *Broker }

func (l aliceLender) LendStored(ctx context.Context, _ identity.NodeName, f fanout.StoredFile) (io.ReadSeekCloser, string, error) {
	place, err := l.at.Stores.Open(alice, f.At, filestore.ToRead)
	if err != nil {
		return nil, "", err
	}
	content, err := filestore.Read(ctx, place, f.At.Path)
	if err != nil {
		return nil, "", err
	}
	return content, content.Version, nil
}

// said is all that an answer has to say.
func said(set *ivoa.OfferSet) string {
	var all []string
	for _, m := range set.Meta.Messages {
		all = append(all, m.Text)
	}
	return strings.Join(all, "\n")
}

// acceptedHere accepts the node's own offer, though the best is where the data are.
func (w *world) acceptedHere(caller identity.Caller, req *ivoa.ExecutionRequest) {
	w.t.Helper()
	_, err := w.Sessions.Direct(context.Background(), caller, req, nil, "", offers.Asking{Options: submit.Options{Sites: []identity.NodeName{w.options.Name}}})
	require.NoError(w.t, err)
}

func TestTheNodeThatHasAStoredFileMakesTheBestOffer(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		f.worlds["a"].keeps(alice, "x", "hers")
		best := f.worlds["b"].offer(alice, request(1, reads(homeAt("a", "x").Location().Unredacted(), ivoa.ReadOnly)))
		assert.Same(t, f.worlds["a"], f.ownerOf(best))
	})
}

func TestASessionReadsWhatIsInAStoreOfAnyNode(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		a, b := f.worlds["a"], f.worlds["b"]
		a.keeps(alice, "my data/x.csv", "hers")
		for _, w := range []*world{a, b} {
			for path, want := range map[string]string{"my data/x.csv": "hers", "my data/": "x.csv"} {
				w.acceptedHere(alice, request(1, reads(homeAt("a", path).Location().Unredacted(), ivoa.ReadOnly)))
				d := w.takeWork()
				stage := d.Sequence[0].Stage
				require.NotNil(t, stage)
				assert.True(t, stage.Here)
				assert.Equal(t, path == "my data/", stage.Unpack)
				ref, err := identity.ParseUUID(d.HistoryRef)
				require.NoError(t, err)
				file, err := w.Staging.Staged(context.Background(), builtIn, ref, "stage-1")
				require.NoError(t, err)
				assert.Contains(t, contentOf(t, file, err), want)
				w.finish(d)
			}
		}
	})
}

// Sizes are known before a session is placed, and what isn't there is a NO.
func TestWhatIsInAStoreIsLookedUpAtTheAsk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		f.worlds["a"].keeps(alice, "x.csv", "hers")
		for _, name := range []identity.NodeName{"a", "b"} {
			ask := func(caller identity.Caller, location string) string {
				set := f.worlds[name].ask(caller, request(1, reads(location, ivoa.ReadOnly)))
				if len(set.Offers) > 0 {
					return set.Offers[0].Data[0].(*ivoa.SimpleDataResource).Location.Unredacted()
				}
				return said(set)
			}
			location := homeAt("a", "x.csv").Location()
			assert.Equal(t, location.Unredacted()+"#about=4", ask(alice, location.Unredacted()))
			assert.Contains(t, ask(bob, location.Unredacted()), "there is no ", "it is another's")
			assert.Contains(t, ask(alice, homeAt("a", "y.csv").Location().Unredacted()), "y.csv")
			assert.Contains(t, ask(alice, homeAt("elsewhere", "x.csv").Location().Unredacted()), "there is no node elsewhere in this federation")
			assert.Contains(t, ask(alice, "starling://a/other/x.csv"), "other")
			assert.Contains(t, ask(alice, "starling://a/home/../x"), "no . or ..")
		}
	})
}

// A node of an older release knows no stores, and would refuse them only when the program has run.
func TestStoresOfANodeThatHasNoneAreRefusedAtTheAsk(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"new", "old"}, func(o *site.Options) {
			if o.Name == "new" {
				o.Home = consensustest.Dir(t)
			}
		})
		f.worlds["new"].runTasks()
		at := homeAt("old", "x.csv").Location()
		for what, edit := range map[string]func(*ivoa.ExecutionRequest){
			"data": reads(at.Unredacted(), ivoa.ReadOnly), "results": sending(ivoa.TaskResult{Path: "/out/a", Location: at}),
		} {
			set := f.worlds["new"].ask(alice, request(1, edit))
			assert.Equal(t, ivoa.No, set.Result, what)
			assert.Contains(t, said(set), "node old stores no user files", what)
		}
	})
}

// A directory of a store that is mounted READWRITE is that directory itself, at its own node.
func TestADirectoryIsMountedLiveAtItsNode(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		a, b := f.worlds["a"], f.worlds["b"]
		location := homeAt("a", "runs/7/").Location()
		set := b.ask(alice, request(1, reads(location.Unredacted(), ivoa.ReadWrite)))
		require.NotEmpty(t, set.Offers, said(set))
		for _, offer := range set.Offers {
			id, err := identity.ParseUUID(offer.UUID())
			require.NoError(t, err)
			assert.Equal(t, identity.NodeName("a").Tag(), id.Owner())
		}

		a.accepted(alice, request(1, reads(location.Unredacted(), ivoa.ReadWrite)))
		d := a.takeWork()
		require.NotNil(t, d.Sequence[0].Run, "nothing is staged")
		live := d.Sequence[0].Run.Volumes[0].Live
		require.NotNil(t, live)
		assert.Equal(t, location.Unredacted(), live.Location)
		require.NoError(t, os.WriteFile(filepath.Join(live.Root, live.Path, "out"), []byte("written"), 0o600))
		home, err := a.Stores.Open(alice, homeAt("a", ""), filestore.ToRead)
		require.NoError(t, err)
		file, _, err := home.Open(context.Background(), "runs/7/out")
		assert.Equal(t, "written", contentOf(t, file, err))
	})
}

func TestASiteSaysWhichStoresAreMountedLive(t *testing.T) {
	inTime(t, func(t *testing.T) {
		dir := consensustest.Dir(t)
		f := newField(t, []identity.NodeName{"a"}, withUserFiles(t), func(o *site.Options) {
			o.Stores = []config.Store{{Name: "archive", Directory: dir, ReadOnly: true}, {Name: "plain", Directory: dir}}
		})
		for store, why := range map[string]string{"archive": "read-only", "plain": "can't be mounted"} {
			set := f.worlds["a"].ask(alice, request(1, reads("starling://a/"+store+"/", ivoa.ReadWrite)))
			assert.Contains(t, said(set), why)
		}
	})
}

// A file that changes is brought anew; one that doesn't, once.
func TestAStoredFileIsBroughtOnceForEachVersion(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := withHomes(t, "a", "b")
		a, b := f.worlds["a"], f.worlds["b"]
		location := homeAt("a", "x").Location()
		for i, text := range []string{"first", "first", "second"} {
			if i != 1 {
				a.keeps(alice, "x", text)
			}
			require.NoError(t, os.Chtimes(filepath.Join(a.options.Home, onlyIn(t, a.options.Home), "x"), time.Time{}, time.Unix(int64(len(text)), 0)))
			b.acceptedHere(alice, request(1, reads(location.Unredacted(), ivoa.ReadOnly)))
			d := b.takeWork()
			ref, err := identity.ParseUUID(d.HistoryRef)
			require.NoError(t, err)
			file, err := b.Staging.Staged(context.Background(), builtIn, ref, "stage-1")
			require.NoError(t, err)
			assert.Equal(t, text, contentOf(t, file, err))
			b.finish(d)
		}
		fetched := 0
		for _, line := range f.sent {
			if line == "b GET a /peer/stored" {
				fetched++
			}
		}
		assert.Equal(t, 2, fetched)
	})
}

func onlyIn(t *testing.T, dir string) string {
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, entries, 1)
	return entries[0].Name()
}
