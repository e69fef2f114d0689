package reference

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/far"
	"starling/deploy/test/gluster"
	"starling/deploy/test/keycloak"
	"starling/deploy/test/launch"
	"starling/deploy/test/proxies"
	"starling/federation/certificate"
	"starling/federation/certificate/certificatetest"
	"starling/node/executor/slurm/slurmtest"
)

const (
	root = "../../.."
	// timeout bounds whatever a test waits for.
	timeout = 7 * time.Minute
	// Users that every Debian has. Slurm needs one with a name.
	nodeUser, executorUser = 1, 65534
	// nodeNiceness stands for the CPUWeight of the node's unit, which is five times that of other programs.
	nodeNiceness = -7
)

// What the operators add to the files that `starling init` has written. Only the node may reach 127.0.0.3.
// 192.0.2.1 exists only behind the proxy.
const (
	siteSettings = `
sessions: {grace: 50s, lapse: %s}
outbound: {allow: [127.0.0.1, 127.0.0.3, 192.0.2.1], proxy: "%s"}
connect: {networks: [127.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]}
`
	executorSettings = `
outbound: {allow: [127.0.0.1, 192.0.2.1], proxy: "%s"}
`
)

type federation struct {
	dir, program  string
	delegation    string
	trusted       string           // a PEM file, which stands for the public CAs
	issuer, proxy string           // their URLs
	keycloak      *keycloak.Server // nil: the issuer imitates INDIGO IAM
	accounts      sync.Map         // the users that Keycloak has, each with her groups
	https         *http.Client
	image         string // of busybox
	slurm         *slurmtest.Cluster
	volume        *gluster.Volume             // of the Slurm site; nil: it has a local disk
	clients       map[string]*gluster.Machine // of the volume
	killed        sync.Map                    // the ids of the processes that a test has killed
	sites         []*site
	running       context.Context // until a server has ended, after which users would wait in vain
	stopUsers     context.CancelFunc
	mirror        *far.Mirror   // nil: the nodes are near each other
	logins        chan struct{} // has a token for each that is under way
}

type site struct {
	name, backend, url string
	host, client       string // its address, and its id at the issuer
	etc                string
	shared             string // the directory of its machines; "": it has none
	node, executor     *launch.Process
	proxied            bool   // it is behind nginx
	login              string // of its jobs; "": the executor's
}

// start installs a federation whose nodes have that auth.delegation. With auto, its sites have shared directories.
func start(t *testing.T, delegation string, c cluster, issuer *keycloak.Server) *federation {
	// What is read here `go test` looks at before it repeats an old result.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join(root, source), func(string, fs.DirEntry, error) error { return nil })
	}
	if exec.Command("docker", "version").Run() != nil {
		t.Skip("no Docker engine")
	}
	dir, err := os.MkdirTemp("", "reference") // t.TempDir is too long for sockets, and closed to other users
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
	require.NoError(t, errors.Join(os.Chmod(dir, 0o755), os.Mkdir(filepath.Join(dir, "bin"), 0o755)))
	f := &federation{
		dir: dir, program: filepath.Join(dir, "bin", "starling"), trusted: filepath.Join(dir, "trusted.pem"),
		logins: make(chan struct{}, maxLogins), keycloak: issuer, delegation: delegation,
		sites: []*site{{name: "uksrc", backend: "slurm"}, {name: "spsrc", backend: "process", proxied: true}, {name: "jpsrc", backend: "docker"}},
	}
	f.running, f.stopUsers = context.WithCancel(t.Context())
	require.NoError(t, launch.Install(t.Context(), f.program))
	f.proxy = serve(t, "127.0.0.1", func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, "the proxy was asked for", r.URL) })
	f.importImage(t)
	f.startCluster(t, c, delegation == "auto")
	for _, s := range f.sites { // each has an address of its own on loopback
		unique := netip.MustParseAddrPort(reserve(t)).Port()
		s.host = fmt.Sprintf("127.%d.%d.1", unique>>8, unique&255)
		s.url, s.etc, s.client = "https://"+s.host+":8443", filepath.Join(f.dir, s.name), s.name
	}
	if issuer == nil {
		f.startIssuer(t)
	} else {
		f.importRealm(t)
	}
	for _, s := range f.sites {
		f.install(t, s, delegation)
	}
	if c.hasLogins {
		f.addLogins(t, f.sites[0])
	}
	for _, s := range f.sites {
		f.run(t, s.node)
		_ = syscall.Setpriority(syscall.PRIO_PGRP, s.node.Pid(), nodeNiceness) // only root may
		eventually(t, s.name+" to be ready", func() bool { return f.answers(s.url + "/readyz") })
		if strings.Contains(read(t, s.etc, "site.yaml"), "socket:") {
			require.Contains(t, f.readiness(t, s), "homes and results can't be reached")
		}
		f.run(t, s.executor)
	}
	return f
}

func (f *federation) startIssuer(t *testing.T) {
	address, dir := reserve(t), t.TempDir()
	pem, key := certificatetest.Server(t, dir)
	f.issuer = "https://" + address
	f.trust(t, pem)
	arguments := []string{"issuer", "--listen", address, "--data", filepath.Join(dir, "data"), "--tls-cert", pem, "--tls-key", key, "--for", "1m", "--imitate", "iam"}
	for _, s := range f.sites {
		require.NoError(t, os.WriteFile(s.etc+".secret", []byte("the-secret-of-the-client-"+s.name), 0o600))
		arguments = append(arguments, "--client", s.name+":"+s.etc+".secret")
	}
	f.run(t, &launch.Process{Program: f.program + "-node", Arguments: arguments, Log: filepath.Join(f.dir, "issuer.log")})
	eventually(t, "the issuer", func() bool { return f.answers(f.issuer + "/.well-known/openid-configuration") })
}

// importRealm follows docs/configure/keycloak.md, but with tokens of a minute, and nodes' refresh tokens that end if they
// are idle for as long as the long rows wait.
func (f *federation) importRealm(t *testing.T) {
	f.issuer = f.keycloak.Issuer
	f.trust(t, f.keycloak.Certificate)
	f.keycloak.Import(t, f.sites[0].url, f.sites[1].url, f.sites[2].url)
	f.keycloak.Admin(t, http.MethodPut, "", keycloak.Members{"accessTokenLifespan": 60}, nil)
	for _, s := range f.sites {
		s.client = s.url
		client := f.keycloak.Client(t, s.url)
		require.NoError(t, os.WriteFile(s.etc+".secret", []byte(client.Secret), 0o600))
		f.keycloak.Admin(t, http.MethodPut, "/clients/"+client.ID, keycloak.Members{"attributes": keycloak.Members{"client.session.idle.timeout": "90"}}, nil)
	}
}

// install follows docs/install.md.
func (f *federation) install(t *testing.T, s *site, delegation string) {
	init := []string{"init", "--dir", s.etc, "--data", s.etc + "-node", "--url", s.url, "--operators", "operators/" + s.name}
	if delegation == "exchange" {
		init = append(init, "--proofs", "off")
	}
	if s.proxied {
		init = append(init, "--proxied")
	}
	if first := f.sites[0]; s == first {
		f.asRoot(t, append(init, "--name", s.name, "--issuer", f.issuer, "--proposals", "proposals/{proposal}", "--managers", "managers/{proposal}")...)
	} else {
		f.asRoot(t, "invite", s.name, "--config", filepath.Join(first.etc, "site.yaml"))
		f.asRoot(t, append(init, "--join", s.name+".invitation")...)
	}
	if s.proxied {
		f.startNginx(t, s)
	}
	f.trust(t, filepath.Join(s.etc, "tls.pem"))

	config, edits := filepath.Join(s.etc, "site.yaml"), []string{"0.0.0.0", s.host, "127.0.0.1:7733", s.host + ":7733"}
	lapse := "2h"
	if delegation == "exchange" {
		lapse = "2m" // the least, for the row of a blocked job. The other federations have outages that are longer
		edits = append(edits, "\nauth:\n", "\nauth:\n  delegation: exchange\n",
			"      login:", fmt.Sprintf("      exchange: {clientID: %q, secretFile: %s.secret}\n      login:", s.client, s.etc))
	}
	edits = append(edits, f.putFarAway(t, s, s.host)...)
	account, shared := uint32(nodeUser), ""
	if delegation == "auto" {
		s.shared = s.etc + "-shared"
		if f.isOnVolume(s) {
			s.shared = filepath.Join(f.volume.MountPoint, "starling")
		} else {
			require.NoError(t, os.Mkdir(s.shared, 0o700))
			chown(t, s.shared, executorUser)
		}
		shared = "shared:\n  directory: " + s.shared + "\n"
		if s.backend == "slurm" || os.Getuid() != 0 { // as on a login node
			account = executorUser
		} else {
			run := s.etc + "-run" // the unit's RuntimeDirectory
			require.NoError(t, os.Mkdir(run, 0o750))
			chown(t, run, executorUser)
			shared += fmt.Sprintf("  socket: %s/shared.sock\n  nodeUser: '%d'\n", run, nodeUser)
		}
	}
	write(t, config, strings.NewReplacer(edits...).Replace(read(t, config))+fmt.Sprintf(siteSettings, lapse, f.proxy)+shared)
	s.node = f.unit(t, s.etc+"-node", account, "serve", "--config", config)
	if s.node.User != nil {
		s.node.User.Groups = []uint32{executorUser} // as in starling.sysusers
	}
	for _, secret := range []string{"/tls.key", "/node.key", "/gossip.keys", ".secret"} {
		chown(t, s.etc+secret, account)
	}

	config = filepath.Join(s.etc, "executor.yaml")
	write(t, config, read(t, config)+fmt.Sprintf(executorSettings, f.proxy)+shared)
	key, data := filepath.Join(s.etc, "executor.key"), s.etc+"-executor"
	s.executor = f.unit(t, data, executorUser, "executor", "--backend", s.backend, "--config", config, "--token-file", key, "--data", data)
	s.executor.Env = append(s.executor.Env, strings.Fields(read(t, s.etc, "executor.env"))...)
	chown(t, key, executorUser)
	f.setUpBackend(t, s, data)
	if f.isOnVolume(s) {
		f.clients["node"].Host(s.node)
		f.clients["executor"].Host(s.executor)
	}
}

// startNginx follows docs/configure/proxy.md. The file is as `starling init` has written it, but for the site's own address on loopback.
func (f *federation) startNginx(t *testing.T, s *site) {
	certificatetest.Server(t, s.etc, func(c *x509.Certificate) { c.DNSNames, c.IPAddresses = nil, []net.IP{net.ParseIP(s.host)} })
	f.run(t, proxies.Nginx(t, s.etc+"-nginx", read(t, s.etc, "nginx.conf"), s.host+":8443", s.host+":7733"))
}

func (f *federation) setUpBackend(t *testing.T, s *site, data string) {
	const capacity = "--capacity=cores=128,memory=256,storage=1000"
	f.trustInEngines(t, s)
	s.executor.Arguments = append(s.executor.Arguments, map[string][]string{
		"process": {capacity, "--set=executor.process.address=127.0.0.1", "--set=executor.process.images=python:3.*"},
		"docker":  {capacity, "--connectors", "--set=executor.docker.pull=false"},
		"slurm": {
			"--set=executor.slurm.config=" + f.slurm.Config, "--set=executor.slurm.callsPerMinute=1200",
			"--set=executor.machines.networks=127.0.0.0/8", "--set=executor.machines.private=false",
			"--set=executor.slurm.networks=127.0.0.0/8", "--set=executor.process.images=python:3.*", "--set=executor.slurm.workflows=true",
			"--set=executor.slurm.python=true",
		},
	}[s.backend]...)
	if s.backend == "slurm" && s.shared == "" {
		s.executor.Arguments = append(s.executor.Arguments, "--set=executor.slurm.directory="+data+"/shared")
	}
	if user := s.executor.User; user != nil && s.backend == "docker" {
		socket, err := os.Stat("/var/run/docker.sock")
		require.NoError(t, err)
		user.Groups = []uint32{socket.Sys().(*syscall.Stat_t).Gid}
	}
}

// trustInEngines follows docs/configure/workflows.md for a node whose certificate is of no public CA. The same
// directory has the site's Python packages.
func (f *federation) trustInEngines(t *testing.T, s *site) {
	dir, err := os.MkdirTemp("/var/tmp", "reference") // jobs have a /tmp of their own
	require.NoError(t, errors.Join(err, os.Chmod(dir, 0o755)))
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
	config := filepath.Join(s.etc, "executor.yaml")
	write(t, dir+"/ca.pem", read(t, s.etc, "tls.pem"))
	write(t, config, read(t, config)+"engines: [{name: cwltool-tes, environment: {REQUESTS_CA_BUNDLE: "+dir+"/ca.pem}}]\n")
	s.executor.Arguments = append(s.executor.Arguments, "--set=executor.process.visible="+dir, "--set=executor.python.index="+dir)
	require.NoError(t, launch.WriteWheel(dir, "astropy", "0.1"))
}

// unit stands for one of systemd: a user, and its directory. Who isn't root runs it herself.
func (f *federation) unit(t *testing.T, dir string, user uint32, arguments ...string) *launch.Process {
	require.NoError(t, os.Mkdir(dir, 0o700))
	chown(t, dir, user)
	p := &launch.Process{Program: f.program + "-node", Arguments: arguments, Env: f.environment(dir), Dir: dir, Log: dir + ".log"}
	if os.Getuid() == 0 {
		p.User = &syscall.Credential{Uid: user, Gid: user}
	}
	return p
}

func (f *federation) environment(home string) []string {
	return []string{
		"HOME=" + home, "SSL_CERT_FILE=" + f.trusted, "CURL_CA_BUNDLE=" + f.trusted, "PATH=" + filepath.Dir(f.program) + ":/usr/bin:/bin",
		"XDG_CONFIG_HOME=", "XDG_CACHE_HOME=", "XDG_STATE_HOME=",
	}
}

func (f *federation) asRoot(t *testing.T, arguments ...string) string {
	command := exec.CommandContext(t.Context(), f.program, arguments...)
	command.Dir, command.Env = f.dir, f.environment(f.dir)
	said, err := command.CombinedOutput()
	require.NoError(t, err, "starling %s: %s", arguments, said)
	return string(said)
}

// run keeps a server until the test ends.
func (f *federation) run(t *testing.T, p *launch.Process) {
	require.NoError(t, p.Start())
	var watcher sync.WaitGroup
	ended, pid := p.Ended(), p.Pid()
	watcher.Go(func() {
		<-ended
		if _, wasKilled := f.killed.Load(pid); !wasKilled {
			f.stopUsers()
		}
	})
	t.Cleanup(func() {
		defer watcher.Wait()
		assert.NoError(t, p.Stop(time.Minute))
		said := p.Said()
		assert.NotContains(t, said, "eyJ", "a token is in no log")
		if t.Failed() {
			t.Logf("%s:\n%s", p.Log, tail(complaints(said), 4000))
		}
	})
}

func (f *federation) killNode(t *testing.T, s *site) (restart func()) {
	f.killed.Store(s.node.Pid(), true)
	s.node.Kill()
	return func() {
		require.NoError(t, s.node.Start())
		eventually(t, s.name+" to be ready", func() bool { return f.answers(s.url + "/readyz") })
	}
}

// trust has all programs trust a certificate.
func (f *federation) trust(t *testing.T, pem string) {
	before, _ := os.ReadFile(f.trusted)
	write(t, f.trusted, string(before)+read(t, pem))
	pool, err := certificate.Trust(f.trusted)
	require.NoError(t, err)
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig.RootCAs, transport.DisableKeepAlives = pool, true
	f.https = &http.Client{Transport: transport, Timeout: time.Minute}
}

func (f *federation) answers(url string) bool {
	answer, err := f.https.Get(url)
	return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
}

func (f *federation) readiness(t *testing.T, s *site) string {
	answer, err := f.https.Get(s.url + "/readyz")
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return string(text)
}

func (f *federation) importImage(t *testing.T) {
	layer, err := launch.Busybox()
	require.NoError(t, err)
	f.image = "starling-" + filepath.Base(f.dir) + ":1"
	command := exec.Command("docker", "import", "-", f.image)
	command.Stdin = strings.NewReader(string(layer))
	said, err := command.CombinedOutput()
	require.NoError(t, err, "%s", said)
	t.Cleanup(func() {
		assert.NoError(t, launch.RemoveSessions(context.Background(), f.dir))
		assert.NoError(t, exec.Command("docker", "rmi", "--force", f.image).Run())
	})
}

// reserve returns a free address of loopback.
func reserve(t *testing.T) string {
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	return address
}

// serve starts a web server at an address of loopback, and returns its URL.
func serve(t *testing.T, host string, handler http.HandlerFunc) string {
	listener, err := net.Listen("tcp", host+":0")
	require.NoError(t, err)
	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { _ = server.Close() })
	return "http://" + listener.Addr().String()
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	require.Eventually(t, holds, 2*time.Minute, 100*time.Millisecond, "waited in vain for %s", what)
}

func chown(t *testing.T, path string, user uint32) {
	if os.Getuid() == 0 {
		require.NoError(t, os.Chown(path, int(user), int(user)))
	}
}

func read(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func write(t *testing.T, path, text string) {
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)))
}

func tail(text string, bytes int) string { return text[max(0, len(text)-bytes):] }

// complaints is a log without its routine lines.
func complaints(log string) string {
	var kept strings.Builder
	for line := range strings.Lines(log) {
		if !strings.Contains(line, "level=INFO") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}
