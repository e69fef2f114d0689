//go:build docker

package installation

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"
)

// site is where the machines of a test are: a network of their own, and an image.
type site struct {
	t              *testing.T
	engine         *client.Client
	network, image string
}

func newSite(t *testing.T, packages ...string) *site {
	t.Helper()
	engine, err := client.New(client.FromEnv, client.WithUserAgent("starling"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = engine.Close() })
	own := fmt.Sprintf("starling-installation-%d", time.Now().UnixNano())
	s := &site{t: t, engine: engine, network: own, image: own + ":debian"}

	base := exec.CommandContext(t.Context(), "sh", append([]string{"base.sh"}, packages...)...)
	base.Stderr = os.Stderr
	debian, err := base.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, base.Start())
	made, err := engine.ImageImport(t.Context(), client.ImageImportSource{Source: debian, SourceName: "-"}, s.image, client.ImageImportOptions{})
	require.NoError(t, err)
	said, err := io.ReadAll(made)
	require.NoError(t, err)
	require.NoError(t, base.Wait())
	require.NotContains(t, string(said), "error")
	t.Cleanup(func() { s.clean(engine.ImageRemove(background(), s.image, client.ImageRemoveOptions{})) })
	_, err = engine.NetworkCreate(t.Context(), s.network, client.NetworkCreateOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { s.clean(engine.NetworkRemove(background(), s.network, client.NetworkRemoveOptions{})) })
	return s
}

func (s *site) clean(_ any, err error) {
	if err != nil {
		s.t.Errorf("clean up: %v", err)
	}
}

// machine is a fresh one, with systemd as its first process.
type machine struct {
	*site
	id, host string
}

// boot starts a machine that the others know by its name.
func (s *site) boot(host string, changes ...func(*container.HostConfig)) *machine {
	s.t.Helper()
	hardware := &container.HostConfig{
		CgroupnsMode: "private", Tmpfs: map[string]string{"/run": "", "/run/lock": "", "/tmp": "exec"},
		// What systemd and bubblewrap need to mount things within the container.
		CapAdd: []string{"SYS_ADMIN"}, SecurityOpt: []string{"seccomp=unconfined"}, MaskedPaths: []string{}, ReadonlyPaths: []string{},
	}
	for _, change := range changes {
		change(hardware)
	}
	made, err := s.engine.ContainerCreate(s.t.Context(), client.ContainerCreateOptions{
		Config:           &container.Config{Image: s.image, Hostname: strings.Split(host, ".")[1], Cmd: []string{"/lib/systemd/systemd"}, Env: []string{"container=docker"}},
		HostConfig:       hardware,
		NetworkingConfig: &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{s.network: {Aliases: []string{host}}}},
	})
	require.NoError(s.t, err)
	m := &machine{s, made.ID, host}
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Logf("%s says:\n%s", host, m.try("journalctl --no-pager -n 40 -u 'starling*' | cut -c1-400").out)
		}
		s.clean(s.engine.ContainerRemove(background(), m.id, client.ContainerRemoveOptions{Force: true}))
	})
	_, err = s.engine.ContainerStart(s.t.Context(), m.id, client.ContainerStartOptions{})
	require.NoError(s.t, err)
	m.eventually("systemd to be up", func() bool { return m.try("systemctl is-system-running").status == 0 })
	return m
}

// said is what a command did.
type said struct {
	status int
	out    string // and errors
}

// try types a command line into a shell of root's, in his home.
func (m *machine) try(line string) said {
	m.t.Helper()
	made, err := m.engine.ExecCreate(background(), m.id, client.ExecCreateOptions{
		Cmd: []string{"sh", "-c", line}, WorkingDir: "/root", Env: []string{"HOME=/root"}, AttachStdout: true, AttachStderr: true,
	})
	require.NoError(m.t, err)
	attached, err := m.engine.ExecAttach(background(), made.ID, client.ExecAttachOptions{})
	require.NoError(m.t, err)
	defer attached.Close()
	var out bytes.Buffer
	_, err = stdcopy.StdCopy(&out, &out, attached.Reader)
	require.NoError(m.t, err)
	ended, err := m.engine.ExecInspect(background(), made.ID, client.ExecInspectOptions{})
	require.NoError(m.t, err)
	return said{ended.ExitCode, out.String()}
}

// types is try with a command that works.
func (m *machine) types(line string) string {
	m.t.Helper()
	began := time.Now()
	got := m.try(line)
	m.t.Logf("%5.1f s  %s$ %.100s", time.Since(began).Seconds(), m.host, line)
	require.Zero(m.t, got.status, "%s$ %s\n%s", m.host, line, got.out)
	return got.out
}

// bring puts files into root's home.
func (m *machine) bring(paths ...string) {
	m.t.Helper()
	for _, path := range paths {
		content, err := os.ReadFile(path)
		require.NoError(m.t, err)
		m.put("/root", filepath.Base(path), content)
	}
}

func (m *machine) put(dir, name string, content []byte) {
	mode := int64(0o644)
	if strings.HasSuffix(name, ".invitation") {
		mode = 0o600
	}
	m.t.Helper()
	var packed bytes.Buffer
	archive := tar.NewWriter(&packed)
	require.NoError(m.t, archive.WriteHeader(&tar.Header{Name: name, Mode: mode, Size: int64(len(content))}))
	_, err := archive.Write(content)
	require.NoError(m.t, err)
	require.NoError(m.t, archive.Close())
	_, err = m.engine.CopyToContainer(m.t.Context(), m.id, client.CopyToContainerOptions{DestinationPath: dir, Content: &packed})
	require.NoError(m.t, err)
}

func (m *machine) eventually(what string, holds func() bool) {
	m.t.Helper()
	began := time.Now()
	for !holds() {
		require.Less(m.t, time.Since(began), 2*time.Minute, "%s: waited in vain for %s", m.host, what)
		time.Sleep(50 * time.Millisecond)
	}
	m.t.Logf("%5.1f s  %s: %s", time.Since(began).Seconds(), m.host, what)
}

// answer says yes on the page that an issuer on this machine shows for a code.
func (m *machine) answer(code, user string) {
	m.t.Helper()
	inspected, err := m.engine.ContainerInspect(m.t.Context(), m.id, client.ContainerInspectOptions{})
	require.NoError(m.t, err)
	address := netip.AddrPortFrom(inspected.Container.NetworkSettings.Networks[m.network].IPAddress, 443).String()
	trusted := x509.NewCertPool()
	require.True(m.t, trusted.AppendCertsFromPEM([]byte(m.types("cat keys/tls.pem"))))
	browser := &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12},
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
	}}
	page, err := browser.PostForm("https://"+m.host+"/device", url.Values{"user_code": {code}, "user": {user}, "answer": {"yes"}})
	require.NoError(m.t, err)
	require.NoError(m.t, page.Body.Close())
	require.Equal(m.t, http.StatusOK, page.StatusCode)
}
