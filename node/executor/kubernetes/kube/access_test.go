package kube

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/resource"
	"pgregory.net/rapid"
)

// secured is a server that answers who has a token, the PEM of its authority, and how many
// certificates its last client has shown.
func secured(t *testing.T, token *string) (*httptest.Server, []byte, *atomic.Int32) {
	t.Helper()
	var certificates atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		certificates.Store(int32(len(r.TLS.PeerCertificates)))
		if r.Header.Get("Authorization") != "Bearer "+*token {
			http.Error(w, "who are you?", http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"metadata":{"name":"x"}}`)
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), &certificates
}

func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func ask(t *testing.T, a Access) error {
	t.Helper()
	client, err := New(a)
	if err != nil {
		return err
	}
	defer client.Close()
	var object Job
	return client.Get(t.Context(), "/x", nil, &object)
}

func TestAPodLogsInWithATokenThatIsExchanged(t *testing.T) {
	token := "first"
	server, authority, _ := secured(t, &token)
	dir := t.TempDir()
	write(t, dir, "token", "first\n")
	write(t, dir, "ca.crt", string(authority))
	write(t, dir, "namespace", "starling-jobs\n")
	host, port, _ := strings.Cut(strings.TrimPrefix(server.URL, "https://"), ":")
	access, err := fromPod(dir, host, port)
	require.NoError(t, err)
	assert.Equal(t, "starling-jobs", access.Namespace)
	assert.NoError(t, ask(t, access))
	token = "second"
	assert.True(t, Is(ask(t, access), http.StatusUnauthorized))
	write(t, dir, "token", "second\n")
	assert.NoError(t, ask(t, access))

	_, err = fromPod(dir, "", "")
	assert.ErrorIs(t, err, ErrNotInCluster)
	require.NoError(t, os.Remove(filepath.Join(dir, "token")))
	_, err = fromPod(dir, host, port)
	assert.ErrorContains(t, err, "automountServiceAccountToken")
}

func TestKubectlsConfigurationIsRead(t *testing.T) {
	token := "secret"
	server, authority, certificates := secured(t, &token)
	dir := t.TempDir()
	write(t, dir, "ca.pem", string(authority))
	write(t, dir, "token", "secret")
	login := write(t, dir, "login", `#!/bin/sh
echo '{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "secret"}}'`)
	require.NoError(t, os.Chmod(login, 0o700))
	data := base64.StdEncoding.EncodeToString(authority)
	file := func(cluster, user string) string {
		return write(t, dir, "config", `
apiVersion: v1
kind: Config
current-context: here
contexts:
- {name: there, context: {cluster: other, user: other}}
- name: here
  context: {cluster: c, user: u, namespace: jobs}
clusters:
- name: c
  cluster: {server: "`+server.URL+`/", `+cluster+`}
users:
- name: u
  user: {`+user+`}
`)
	}
	for name, path := range map[string]func() string{
		"files": func() string { return file("certificate-authority: ca.pem", "tokenFile: token") },
		"exec": func() string {
			return file("certificate-authority: ca.pem", "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./login, interactiveMode: IfAvailable}")
		},
		"contents": func() string { return file("certificate-authority-data: "+data, "token: secret") },
	} {
		access, err := FromFile(path())
		require.NoError(t, err, name)
		assert.Equal(t, "jobs", access.Namespace)
		assert.NoError(t, ask(t, access), name)
	}
	certificate, key := pair(t)
	access, err := FromFile(file("certificate-authority: ca.pem", "client-certificate-data: "+certificate+", client-key-data: "+key))
	require.NoError(t, err)
	assert.ErrorContains(t, ask(t, access), "returned 401")
	assert.Equal(t, 1, int(certificates.Load()))

	for want, path := range map[string]func() string{
		"unable to read certificate-authority": func() string { return file("certificate-authority: none.pem", "token: secret") },
		"client-key must be specified":         func() string { return file("", "client-certificate: ca.pem") },
		`there is no cluster "c"`: func() string {
			return write(t, dir, "lacking", "{current-context: x, contexts: [{name: x, context: {cluster: c}}]}")
		},
		"no context is chosen": func() string { return write(t, dir, "empty", "kind: Config") },
		"context was not found for specified context: elsewhere": func() string { return write(t, dir, "wrong", "current-context: elsewhere") },
	} {
		_, err := FromFile(path())
		assert.ErrorContains(t, err, want)
	}
}

// pair is a client's certificate and key, as the configuration has them.
func pair(t *testing.T) (certificate, key string) {
	t.Helper()
	secret, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	raw, err := x509.CreateCertificate(rand.Reader, template, template, &secret.PublicKey, secret)
	require.NoError(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(secret)
	require.NoError(t, err)
	encode := func(kind string, bytes []byte) string {
		return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: bytes}))
	}
	return encode("CERTIFICATE", raw), encode("PRIVATE KEY", der)
}

// Quantities are read as Kubernetes reads them.
func TestQuantitiesAreWhatKubernetesTakesThemFor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[0-9]{1,4}(\.[0-9]{1,3})?(m|k|M|G|T|Ki|Mi|Gi|Ti|e[0-3])?`).Draw(t, "quantity")
		theirs, err := resource.ParseQuantity(text)
		require.NoError(t, err)
		assert.InDelta(t, theirs.AsApproximateFloat64(), Quantity(text).Value(), 1e-9*max(1, theirs.AsApproximateFloat64()))
	})
	for _, text := range []string{"", "Gi", "x", "1Xi", "1 Gi", "NaN", "Inf"} {
		assert.Zero(t, Quantity(text).Value(), text)
	}
}

func FuzzQuantity(f *testing.F) {
	f.Add("100m")
	f.Add("8Gi")
	f.Fuzz(func(t *testing.T, text string) {
		value := Quantity(text).Value()
		assert.False(t, math.IsNaN(value) || math.IsInf(value, 0), "%q is %v", text, value)
	})
}
