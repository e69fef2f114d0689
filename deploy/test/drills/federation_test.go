package drills

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

const (
	timeout      = 3 * time.Minute
	pollInterval = time.Second
)

type drill struct {
	name     string
	minSites int
	run      func(*federation)
}

// The drills of one series follow each other in the same federation.
func TestPromise27TheProceduresWorkOnInstalledSites(t *testing.T) {
	program := filepath.Join(t.TempDir(), "starling")
	require.NoError(t, launch.Install(t.Context(), program))
	var federations sync.WaitGroup // they mostly wait, so the limit of t.Parallel is too low
	for name, series := range map[string][]drill{"backups": backupDrills(), "keys": keyDrills(), "routine": routineDrills()} {
		for size := 1; size <= 3; size++ {
			federations.Go(func() {
				t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) { install(t, program, size).practise(series) })
			})
		}
	}
	federations.Wait()
}

type federation struct {
	t            *testing.T
	program, dir string
	issuerCA     string
	sites        []*site
}

func (f *federation) practise(series []drill) {
	for _, d := range series {
		if len(f.sites) >= d.minSites {
			f.t.Log(time.Now().Format(time.TimeOnly), d.name)
			d.run(f)
			f.check()
		}
	}
}

func install(t *testing.T, program string, size int) *federation {
	f := &federation{t: t, program: program, dir: t.TempDir()}
	issuer := f.startIssuer()
	for _, name := range []string{"uksrc", "spsrc", "jpsrc"}[:size] {
		f.sites = append(f.sites, f.newSite(name))
	}
	first := f.first()
	first.do("starling init %s --name uksrc --issuer %s --proposals 'proposals/{proposal}'; cp -a etc/ca ../ca", first.initFlags(), issuer)
	first.bindLoopback()
	first.start()
	first.do("starling allocate proposal:P-1 1000 core-hours --period all --start 2020-01-01 --end 2100-01-01 --reason test")
	for _, s := range f.others(first) {
		first.invite(s)
		s.start()
	}
	f.check()
	return f
}

func (f *federation) startIssuer() (url string) {
	address := f.reserve()
	pem, key := certificatetest.Server(f.t, f.dir)
	f.issuerCA = pem
	issuer := f.unit("issuer", "issuer", "--listen", address, "--data", f.dir+"/issuer", "--tls-cert", pem, "--tls-key", key)
	require.NoError(f.t, issuer.Start())
	require.Eventually(f.t, func() bool { return strings.Contains(issuer.Said(), "with its keys in") }, timeout, pollInterval)
	return "https://" + address
}

func (f *federation) environment() []string {
	return []string{"SSL_CERT_FILE=" + f.issuerCA, "PATH=" + filepath.Dir(f.program) + ":/usr/bin:/bin"}
}

func (f *federation) unit(name string, arguments ...string) *launch.Process {
	p := &launch.Process{Program: f.program + "-node", Arguments: arguments, Env: f.environment(), Log: filepath.Join(f.dir, name+".log")}
	f.t.Cleanup(func() {
		p.Kill()
		if f.t.Failed() {
			f.t.Logf("%s said last:\n%s", name, tail(p.Said(), 3000))
		}
	})
	return p
}

func tail(text string, bytes int) string { return text[max(0, len(text)-bytes):] }

func (f *federation) reserve() (address string) {
	address, release, err := launch.Reserve()
	require.NoError(f.t, err)
	f.t.Cleanup(release)
	return address
}

func (f *federation) eventually(try func() error) {
	f.t.Helper()
	deadline, err := time.Now().Add(timeout), try()
	for err != nil && time.Now().Before(deadline) {
		time.Sleep(pollInterval)
		err = try()
	}
	require.NoError(f.t, err, "waited in vain")
}

// first is the site that has begun the federation.
func (f *federation) first() *site { return f.sites[0] }
func (f *federation) last() *site  { return f.sites[len(f.sites)-1] }

func (f *federation) others(s *site) []*site {
	return slices.DeleteFunc(slices.Clone(f.sites), func(other *site) bool { return other == s })
}

// check wants all nodes to vote and take work, to keep the limit, to hold nothing of it, and to agree.
func (f *federation) check() {
	f.t.Helper()
	for _, s := range f.sites {
		s.await("starling nodes | tee /dev/stderr | grep -cE 'alive.*(voter|leader)' | grep -x %d", len(f.sites))
		s.await("as bob offers --estimate --site %s --image example.org/nothing:1", s.name) // its executor has registered
		s.do("%s", s.job("bob", "", 0.1))
	}
	f.eventually(f.compareBooks)
}

func (f *federation) compareBooks() error {
	var books []string
	for _, s := range f.sites {
		var answer struct {
			Budgets []struct{ Resource, Allocated, Charged, Held string }
		}
		if err := s.decode(&answer, "starling budgets --owner proposal:P-1"); err != nil {
			return err
		}
		limits := answer.Budgets
		if len(limits) != 1 || limits[0].Allocated != "3600000" || limits[0].Held != "0" || limits[0].Charged == "0" {
			return fmt.Errorf("%s has the budgets %+v", s.name, limits)
		}
		history, err := s.try("starling history --all-pages -o jsonl")
		if err != nil {
			return err
		}
		books = append(books, fmt.Sprint(limits, history))
	}
	if len(slices.Compact(books)) > 1 {
		return fmt.Errorf("the books differ: %q", books)
	}
	return nil
}

// orderByTwo has the operators of two sites give an order. Of a single site, one is enough.
func (f *federation) orderByTwo(sites []*site, order string) {
	f.t.Helper()
	if len(sites) > 1 {
		_, err := sites[1].try("%s", order)
		require.ErrorContains(f.t, err, "another site")
	}
	sites[0].do("%s", order)
}
