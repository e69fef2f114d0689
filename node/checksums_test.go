package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	parse "starling/node/broker/request"
)

// Promise 11: a checksum that can't be compared is NO at the ask, and one that not every
// executor compares goes to those that do.
func TestPromise11ChecksumsAreComparedOrRefused(t *testing.T) {
	skao := func(sum string) string {
		return program + "data: [{kind: skao-data, skao: {objectname: x, checksum: " + sum + ", replicas: [{rsename: A, dataurl: 'http://127.0.0.1/x'}]}}]"
	}
	simple := func(sum string) string {
		return program + "data: [{kind: simple-data, location: 'http://127.0.0.1/x#" + sum + "'}]"
	}
	const ofTheLake = despatch.KindChecksums + "#" + ivoa.KindSkaoData
	for request, wants := range map[string]string{
		skao("{type: ADLER32, value: 1a2b3c4d}"):                     ofTheLake,
		skao("{type: md5, value: 00112233445566778899aabbccddeeff}"): ofTheLake,
		skao("{}"):                "",
		skao("{type: md5}"):       "",
		simple("Adler-32=1a2b3c"): despatch.KindChecksums,
		simple("size=5"):          "",
	} {
		q, err := read(t, request)
		require.NoError(t, err)
		assert.Empty(t, q.Objections, request)
		if wants != "" {
			assert.Contains(t, q.DataKinds, wants, request)
		} else {
			assert.NotContains(t, strings.Join(q.DataKinds, " "), despatch.KindChecksums, request)
		}
	}
	for request, why := range map[string]string{
		skao("{type: crc32, value: 1a2b3c4d}"): `"crc32" is not a supported checksum`,
		skao("{type: md5, value: 1a2b3c4d}"):   "the md5 checksum must be 32 hexadecimal digits",
		skao("{value: 1a2b3c4d}"):              "is not a supported checksum",
		simple("md5=1a2b"):                     "the md5 checksum must be 32 hexadecimal digits",
	} {
		q, err := read(t, request)
		require.NoError(t, err)
		assert.True(t, containsText(q.Objections, ivoa.MessageInvalidValue, why), "%v", q.Objections)
	}
}

// Executors that fetch data of the lake by themselves have always seen to their checksums:
// those that don't know KindChecksums go on getting them, here and at other sites.
func TestExecutorsOfTheLakeNeedNotKnowOfChecksums(t *testing.T) {
	sum := &ivoa.Checksum{Type: "adler32", Value: "1a2b3c4d"}
	wanted := func() *ivoa.ExecutionRequest {
		return request(1, lake(10, at("SPSRC_STORM", "")), func(r *ivoa.ExecutionRequest) {
			r.Data[0].(*ivoa.SkaoDataResource).Skao.Checksum = sum
		})
	}
	w := newWorld(t)
	assert.Equal(t, ivoa.No, w.ask(alice, wanted()).Result, "nobody can fetch them")
	w.lend(func(r *despatch.Registration) { r.Kinds = append(r.Kinds, ivoa.KindSkaoData) })
	set := w.ask(alice, wanted())
	assert.Equal(t, ivoa.Yes, set.Result, "%v", set.Meta.Messages)

	q, err := parse.Parse(wanted(), nil, asked, w.options.Offers)
	require.NoError(t, err)
	assert.Equal(t, []string{ivoa.KindSkaoData}, q.PlainKinds())
}
