package mail

import (
	"bufio"
	"bytes"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

// received is a mail as Python's parser reads it.
type received struct {
	From, Body string
	To         []string
	LoggedIn   bool
	Headers    map[string]string
}

// aiosmtpd starts Debian's python3-aiosmtpd, and returns a relay that fits it and a function that reads the next mail.
func aiosmtpd(t *testing.T, encryption, mechanism string) (*Relay, func() received) {
	web := httptest.NewTLSServer(nil) // for its certificate, which is for 127.0.0.1
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	both := filepath.Join(t.TempDir(), "relay.pem")
	require.NoError(t, os.WriteFile(both, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})...), 0o600))

	server := exec.Command("/usr/bin/python3", "testdata/relay.py", encryption, mechanism, both, both)
	var complaints bytes.Buffer
	server.Stderr = &complaints
	in, err := server.StdinPipe()
	require.NoError(t, err)
	out, err := server.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, server.Start())
	t.Cleanup(func() {
		in.Close()
		assert.NoError(t, server.Wait(), &complaints)
	})
	lines := bufio.NewScanner(out)
	require.True(t, lines.Scan(), "is python3-aiosmtpd installed?")
	relay := &Relay{
		Address: "127.0.0.1:" + lines.Text(), From: &mail.Address{Name: "Stärling", Address: "starling@example.org"},
		Encryption: encryption, RootCAs: x509.NewCertPool(), Hello: "[127.0.0.1]", Password: password("right password"),
	}
	relay.RootCAs.AddCert(web.Certificate())
	if mechanism != "none" {
		relay.User = "starling"
	}
	return relay, func() (m received) {
		require.True(t, lines.Scan())
		require.NoError(t, json.Unmarshal(lines.Bytes(), &m))
		return m
	}
}

func password(text string) func() (identity.Secret, error) {
	return func() (identity.Secret, error) { return identity.NewSecret(text), nil }
}

func to(address string) Message {
	return Message{ID: "1.end", To: address, Subject: "done", Body: "text\n", Date: time.Unix(1e9, 0)}
}

func TestMailArrivesWithEveryEncryptionAndLogin(t *testing.T) {
	for _, c := range [][2]string{{StartTLS, "PLAIN"}, {TLS, "LOGIN"}, {NoTLS, "none"}} {
		t.Run(c[0], func(t *testing.T) {
			t.Parallel()
			relay, next := aiosmtpd(t, c[0], c[1])
			require.NoError(t, relay.Send(t.Context(), to("alice@example.org")))
			got := next()
			assert.Equal(t, []string{"alice@example.org"}, got.To)
			assert.Equal(t, "starling@example.org", got.From)
			assert.Equal(t, c[1] != "none", got.LoggedIn)
			assert.Equal(t, "Stärling <starling@example.org>", got.Headers["From"])
			assert.Equal(t, "<1.end@example.org>", got.Headers["Message-ID"])
		})
	}
}

func TestUsersTextStaysText(t *testing.T) {
	t.Parallel()
	relay, next := aiosmtpd(t, NoTLS, "none")
	m := to("alice@example.org")
	m.Subject = "größe\r\nBcc: bob@example.org\r\n\r\n=?utf-8?q?=0A?= " + strings.Repeat("é", 2000)
	m.Body = "one\r\n.\r\nRCPT TO:<bob@example.org>\r\n" + strings.Repeat("é", 2000) + "\r\n"
	require.NoError(t, relay.Send(t.Context(), m))
	got := next()
	assert.Len(t, got.Headers, 9)
	assert.Contains(t, got.Headers["Subject"], "größe Bcc: bob@example.org  = ?utf-8?q?=0A?= éé")
	assert.Equal(t, m.Body, got.Body)
	assert.Equal(t, []string{"alice@example.org"}, got.To)

	for _, address := range []string{"", "alice", "a@example.org, b@example.org", "a@example.org\r\nBcc: b@example.org", "A <a@example.org>", `"a b"@example.org`, "ä@example.org"} {
		var rejected *Rejected
		require.ErrorAs(t, relay.Send(t.Context(), to(address)), &rejected, address)
		assert.True(t, rejected.Permanent())
	}
	require.NoError(t, relay.Send(t.Context(), to("o'neil+jobs@example.org")))
	assert.Equal(t, []string{"o'neil+jobs@example.org"}, next().To, "nothing was sent in between")
}

func TestFailuresSayWhoseTheyAreAndKeepSecrets(t *testing.T) {
	t.Parallel()
	relay, _ := aiosmtpd(t, StartTLS, "PLAIN")
	assert.Equal(t, &Rejected{550, "5.1.1 (address) no such user"}, relay.Send(t.Context(), to("gone@example.org")))
	assert.Equal(t, &Rejected{452, "4.2.2 mailbox full"}, relay.Send(t.Context(), to("full@example.org")))

	wrong, untrusted := *relay, *relay
	wrong.Password, untrusted.RootCAs = password("hunter2"), x509.NewCertPool()
	assert.EqualError(t, wrong.Send(t.Context(), to("alice@example.org")), "the relay refused the login with code 535 (mail.user, mail.passwordFile)")
	assert.ErrorContains(t, untrusted.Send(t.Context(), to("alice@example.org")), "start TLS (mail.ca)")
}

func TestStartTLSNeverFallsBackToPlainText(t *testing.T) {
	t.Parallel()
	relay, _ := aiosmtpd(t, NoTLS, "PLAIN")
	relay.Encryption = StartTLS
	assert.ErrorContains(t, relay.Send(t.Context(), to("alice@example.org")), "doesn't offer STARTTLS")
}

// Postfix keeps these answers back until the recipient is named.
func TestALateRefusalOfTheSenderIsForTheOperator(t *testing.T) {
	for reply, isForUser := range map[textproto.Error]bool{
		{Code: 553, Msg: "5.7.1 <s@example.org>: Sender address rejected: not owned by user s"}: false,
		{Code: 554, Msg: "5.7.1 <alice@example.org>: Relay access denied"}:                      false,
		{Code: 554, Msg: "5.7.1 <node[192.0.2.1]>: Client host rejected: Access denied"}:        false,
		{Code: 530, Msg: "5.7.0 Authentication required"}:                                       false,
		{Code: 550, Msg: "5.1.1 <alice@example.org>: Recipient address rejected: User unknown"}: true,
	} {
		err := rejection(&reply)
		assert.Equal(t, isForUser, errors.As(err, new(*Rejected)), reply.Msg)
		assert.NotContains(t, err.Error(), "@")
	}
}
