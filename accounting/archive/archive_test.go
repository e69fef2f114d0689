package archive

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/certificate"
)

// signedAt is so long ago that the certificates have expired.
var signedAt = time.Date(2020, 8, 3, 12, 0, 0, 0, time.UTC)

func attempt(n int, site accounting.NodeName) accounting.ArchivedAttempt {
	return accounting.ArchivedAttempt{HistoryEntry: accounting.HistoryEntry{
		HistoryRef: accounting.Ref(fmt.Sprintf("01950100-0000-8000-8000-%012x", n)), Name: "=étude\n", Phase: accounting.Completed, Node: site,
		Owners: accounting.Owners{User: accounting.Party{ID: "ann"}}, Period: "2020A", Opened: 1_590_000_000_000, Ended: 1_590_000_060_000,
		Resources: []accounting.Quantity{{Name: accounting.CoreSeconds, Amount: 60_000_000, Unit: accounting.Seconds}},
		Charges:   []accounting.Quantity{{Name: accounting.Monetary, Amount: 1_000_001, Unit: "EUR"}},
	}}
}

func write(t testing.TB, attempts ...accounting.ArchivedAttempt) ([]byte, accounting.Seal) {
	var file bytes.Buffer
	w := NewWriter(&file)
	require.NoError(t, w.Write(attempts))
	seal, _, err := w.Close()
	require.NoError(t, err)
	return file.Bytes(), seal
}

// signed returns a manifest with a new CA, and the signatures of sites.
func signed(t *testing.T, file []byte, seal accounting.Seal, sites ...accounting.NodeName) Manifest {
	ca, err := certificate.NewAuthority("test", signedAt, 48*time.Hour)
	require.NoError(t, err)
	m := NewManifest(accounting.Closing{Period: "2020A", Part: 1, Began: accounting.At(signedAt), Seal: seal}, string(ca.Certificate()))
	for _, site := range sites {
		pair, err := ca.Issue(string(site), signedAt, 24*time.Hour)
		require.NoError(t, err)
		key, err := tls.X509KeyPair(pair.Certificate, pair.Key)
		require.NoError(t, err)
		s, err := m.Sign(rand.Reader, key.PrivateKey.(crypto.Signer), accounting.Signature{
			Node: site, Time: accounting.At(signedAt), File: fmt.Sprintf("%x", sha256.Sum256(file)), Certificate: key.Certificate[0],
		})
		require.NoError(t, err)
		m.Signatures = append(m.Signatures, s)
	}
	text, err := m.Encode()
	require.NoError(t, err)
	m, err = DecodeManifest(text)
	require.NoError(t, err)
	return m
}

func verify(m Manifest, file []byte) (Verdict, error) {
	return Verify(m, bytes.NewReader(file), int64(len(file)), certificate.NodeOf)
}

func TestAnArchiveIsVerifiedAfterItsCertificatesHaveExpired(t *testing.T) {
	file, seal := write(t, attempt(1, "a"), attempt(2, "b"), attempt(3, "b"))
	v, err := verify(signed(t, file, seal, "a"), file)
	require.NoError(t, err)
	assert.EqualValues(t, 3, v.Seal.Attempts)
	assert.Contains(t, v.Totals, Total{Site: "b", Side: accounting.Charged, Resource: accounting.Monetary, Unit: "EUR", Amount: "2.000002"})
	assert.Equal(t, []accounting.NodeName{"b"}, v.Unsigned)
}

func TestPromise17NoSiteCanRewriteAnArchive(t *testing.T) {
	attempts := []accounting.ArchivedAttempt{attempt(1, "a"), attempt(2, "b")}
	file, seal := write(t, attempts...)
	cheaper := attempt(2, "b")
	cheaper.Charges[0].Amount--
	changed, changedSeal := write(t, attempts[0], cheaper)
	shorter, _ := write(t, attempts[0])
	rows, err := parquet.Read[row](bytes.NewReader(file), int64(len(file)))
	require.NoError(t, err)
	var rewritten bytes.Buffer
	require.NoError(t, parquet.Write(&rewritten, rows))
	rows[1].Charged--
	var column bytes.Buffer
	require.NoError(t, parquet.Write(&column, rows))
	signs := func(other []byte) func(*Manifest) { // a site signs other bytes under the true checksum
		return func(m *Manifest) { *m = signed(t, other, seal, "a", "b") }
	}

	for name, c := range map[string]struct {
		file []byte
		edit func(*Manifest)
		want string
	}{
		"a charge":            {changed, nil, "is not what was signed"},
		"an attempt less":     {shorter, signs(shorter), "it has 1 attempts"},
		"a column alone":      {column.Bytes(), signs(column.Bytes()), "row 2: the columns"},
		"other bytes":         {rewritten.Bytes(), nil, "no site has signed these bytes"},
		"a file cut short":    {file[:len(file)/2], signs(file[:len(file)/2]), "no Parquet file"},
		"the checksum, too":   {changed, func(m *Manifest) { m.Seal = changedSeal }, "the manifest was changed"},
		"the period":          {file, func(m *Manifest) { m.Period = "2020B" }, "the manifest was changed"},
		"no signature":        {file, func(m *Manifest) { m.Signatures = nil }, "nobody has signed"},
		"one signature twice": {file, func(m *Manifest) { m.Signatures[1] = m.Signatures[0] }, "two signatures of a"},
		"another site's name": {file, func(m *Manifest) { m.Signatures[0].Node = "c" }, "not that site's"},
		"signatures of other CAs": {changed, func(m *Manifest) {
			m.Seal, m.Signatures = changedSeal, signed(t, changed, changedSeal, "a", "b").Signatures
		}, "the CA doesn't vouch"},
	} {
		m := signed(t, file, seal, "a", "b")
		if c.edit != nil {
			c.edit(&m)
		}
		_, err := verify(m, c.file)
		assert.ErrorContains(t, err, c.want, name)
	}
}
