package xrootd

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
	"starling/node/data/catalogue/ruciotest"
)

// The network is the tests' own, so that ports can be fixed.
const (
	issuer     = "https://localhost:8443"
	server     = "http://localhost:1094"
	redirector = "http://localhost:1095" // which leads to the server by way of the link
	linkPort   = "1096"
	timeout    = 5 * time.Minute
)

// site is an issuer, an XRootD with a redirector, and a node that has the XRootD's files on its file system.
type site struct {
	t       *testing.T
	dir     string
	storage string // what XRootD has below /ska
	node    *launch.Node
	link    *link
	rucio   *ruciotest.Server // a stand-in, whose one storage element is the XRootD
}

func start(t *testing.T) *site {
	// What is read here `go test` looks at before it repeats an old result.
	for _, source := range []string{"api", "cmd", "federation", "node"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	s := &site{t: t, dir: filepath.Dir(t.TempDir())}
	require.NoError(t, os.Chmod(s.dir, 0o755))
	s.storage = filepath.Join(s.dir, "xrootd/files/ska")
	s.startIssuer()
	s.startXRootD()
	s.link = newLink(t, "localhost:"+linkPort, strings.TrimPrefix(server, "http://"))
	s.startNode()
	return s
}

func (s *site) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// run starts a process, and waits until its URL answers.
func (s *site) run(p *launch.Process, url string) {
	require.NoError(s.t, p.Start())
	s.t.Cleanup(func() {
		p.Kill()
		if said := p.Said(); s.t.Failed() {
			s.t.Logf("%s:\n%s", p.Log, said[max(0, len(said)-3000):])
		}
	})
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	require.Eventually(s.t, func() bool {
		answer, err := client.Get(url)
		if err == nil {
			answer.Body.Close()
		}
		return err == nil || !p.Alive()
	}, timeout, 20*time.Millisecond)
	require.True(s.t, p.Alive(), "%s has ended", p.Program)
}

func (s *site) startIssuer() {
	certificate, key := certificatetest.Server(s.t, s.dir, func(c *x509.Certificate) {
		c.Subject.CommonName, c.IsCA, c.BasicConstraintsValid, c.KeyUsage = "localhost", true, true, c.KeyUsage|x509.KeyUsageCertSign
	})
	require.NoError(s.t, os.Chmod(certificate, 0o644))
	require.NoError(s.t, unix.Mount(certificate, "/etc/ssl/certs/ca-certificates.crt", "", unix.MS_BIND, ""))
	s.run(&launch.Process{Program: os.Getenv(programVariable), Log: filepath.Join(s.dir, "issuer.log"), Arguments: []string{
		"issuer", "--listen", "127.0.0.1:8443", "--url", issuer, "--data", filepath.Join(s.dir, "issuer"), "--tls-cert", certificate, "--tls-key", key,
		"--client", "node:" + s.write("node.secret", "the secret of the node, long enough to be taken for one"),
	}}, issuer)
}

func (s *site) startXRootD() {
	home := filepath.Join(s.dir, "xrootd")
	require.NoError(s.t, os.MkdirAll(s.storage, 0o755))
	tokens := s.write("xrootd/tokens.cfg", "[Global]\naudience = storage\n[Issuer test]\nissuer = "+issuer+"\nbase_path = /ska\n")
	common := "all.export /ska\nall.adminpath %[1]s/admin%[2]d\nall.pidpath %[1]s/admin%[2]d\nxrd.port %[2]d\nxrd.protocol XrdHttp:%[2]d libXrdHttp.so\n" +
		"http.header2cgi Authorization authz\nxrootd.chksum adler32\noss.localroot %[1]s/files\n"
	configurations := map[string]string{
		server: s.write("xrootd/server.cfg", fmt.Sprintf(common, home, 1094)+"ofs.authorize\nofs.authlib libXrdAccSciTokens.so config="+tokens+
			"\nacc.authdb "+s.write("xrootd/nobody", "")+"\n"),
		redirector: s.write("xrootd/redirector.cfg", fmt.Sprintf(common, home, 1095)+"xrootd.redirect localhost:"+linkPort+" /ska\n"),
	}
	s.give(home)
	s.t.Setenv("XDG_CACHE_HOME", home) // for the issuer's keys
	for url, configuration := range configurations {
		s.run(&launch.Process{Program: "xrootd", Log: configuration + ".log", Arguments: []string{"-R", "xrootd", "-c", configuration}}, url)
	}
}

// give makes a tree the property of XRootD's user.
func (s *site) give(dir string) {
	owner, err := user.Lookup("xrootd")
	require.NoError(s.t, err, "apt-get install xrootd-server xrootd-server-plugins xrootd-scitokens-plugins")
	uid, _ := strconv.Atoi(owner.Uid)
	require.NoError(s.t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { return os.Lchown(path, uid, -1) }))
}

func (s *site) startNode() {
	s.rucio = ruciotest.New()
	s.rucio.Add(ruciotest.Element{Name: "HERE", URL: server + "/ska"})
	rucio := httptest.NewServer(s.rucio)
	s.t.Cleanup(rucio.Close)
	configuration := s.write("node.yaml", fmt.Sprintf(`
auth:
  issuers: [{url: %[1]q, exchange: {clientID: node, secretFile: %[2]q}}]
  roles: [{role: user, user: "*"}]
dataTokens:
  - {url: %[3]s/ska, issuer: %[1]q, audience: storage, scope: "storage.read:{path}"}
  - {url: %[4]s/ska, issuer: %[1]q, audience: storage, scope: "storage.read:{path}", write: "storage.modify:{path}"}
storageElements:
  - {name: HERE, bandwidth: 1 GB/s, url: %[3]s/ska, directory: %[5]q}
catalogues:
  - {name: ska, kind: rucio, url: %[6]q}
  - {name: web, kind: web}
`, issuer, filepath.Join(s.dir, "node.secret"), server, redirector, s.storage, rucio.URL))
	var err error
	s.node, err = launch.NewNode(os.Getenv(programVariable), "jodrell", filepath.Join(s.dir, "node"), "--config", configuration)
	require.NoError(s.t, err)
	s.run(&s.node.Process, s.node.URL)
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	require.NoError(s.t, s.node.Ready(ctx))
}

// put places a file on the storage, and returns its path.
func (s *site) put(name string, content []byte) string {
	path := filepath.Join(s.storage, name)
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, content, 0o644))
	s.give(s.storage)
	return path
}

// starling runs a command line of a user who may read and write the directory of her name.
func (s *site) starling(t *testing.T, name string, args ...string) (stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	token, err := exec.CommandContext(ctx, s.node.Program, "token", "--user", name, "--issuer", filepath.Join(s.dir, "issuer"), "--audience", s.node.URL,
		"--scope", "openid,offline_access,storage.read:/"+name+",storage.modify:/"+name, "--for", "1h").Output()
	require.NoError(t, err)
	var out, said strings.Builder
	c := exec.CommandContext(ctx, s.node.Program, args...)
	c.Dir, c.Stdout, c.Stderr = t.TempDir(), &out, &said
	c.Env = append(os.Environ(), "STARLING_NODE="+s.node.URL, "STARLING_TOKEN="+strings.TrimSpace(string(token)), "HOME="+t.TempDir())
	err = c.Run()
	return out.String(), said.String(), err
}

// link forwards connections to the server, and can break them.
type link struct {
	breakAfter atomic.Int64 // bytes from the server, for each connection; 0: never
	carried    atomic.Int64 // bytes from the server
	broken     atomic.Int64 // connections
}

func newLink(t *testing.T, address, to string) *link {
	listener, err := net.Listen("tcp", address)
	require.NoError(t, err)
	l, ctx := &link{}, t.Context()
	var all sync.WaitGroup
	t.Cleanup(func() { listener.Close(); all.Wait() })
	all.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", to)
			if !assert.NoError(t, err) {
				return
			}
			end := func() { client.Close(); server.Close() }
			context.AfterFunc(ctx, end)
			all.Go(func() { _, _ = io.Copy(server, client); end() })
			all.Go(func() { l.carry(client, server); end() })
		}
	})
	return l
}

func (l *link) carry(client, server net.Conn) {
	buffer := make([]byte, 64<<10)
	for sent := int64(0); ; {
		n, err := server.Read(buffer)
		l.carried.Add(int64(n))
		if _, failed := client.Write(buffer[:n]); err != nil || failed != nil {
			return
		}
		if sent += int64(n); l.breakAfter.Load() > 0 && sent >= l.breakAfter.Load() {
			l.broken.Add(1)
			return
		}
	}
}
