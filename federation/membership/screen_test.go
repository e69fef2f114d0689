package membership

import (
	"bytes"
	"compress/lzw"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"hash/crc32"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type fields = map[string]any

func message(t testing.TB, kind byte, parts ...fields) []byte {
	out := bytes.NewBuffer([]byte{kind})
	for _, part := range parts {
		require.NoError(t, codec.NewEncoder(out, &codec.MsgpackHandle{}).Encode(part))
	}
	return out.Bytes()
}

func compressed(t testing.TB, content []byte) []byte {
	var packed bytes.Buffer
	w := lzw.NewWriter(&packed, lzw.LSB, 8)
	_, err := w.Write(content)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return message(t, compressedKind, fields{"Algo": 0, "Buf": packed.Bytes()})
}

func compound(parts ...[]byte) []byte {
	out := []byte{compoundKind, byte(len(parts))}
	for _, part := range parts {
		out = binary.BigEndian.AppendUint16(out, uint16(len(part)))
	}
	return append(out, slices.Concat(parts...)...)
}

func sealed(t *testing.T, plain, header []byte) []byte {
	block, err := aes.NewCipher(key)
	require.NoError(t, err)
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	require.NoError(t, err)
	return gcm.Seal([]byte{encryptedLayout}, nil, plain, header)
}

func sealedForStream(t *testing.T, plain []byte) []byte {
	header := binary.BigEndian.AppendUint32([]byte{encryptedKind}, uint32(len(plain)+encryptedOverhead))
	return append(header, sealed(t, plain, header)...)
}

func malformedStreams(t testing.TB) map[string][]byte {
	state := func(versions []byte) []byte {
		return message(t, stateKind, fields{"Nodes": 1, "Join": true}, fields{"Name": "b", "Vsn": versions})
	}
	return map[string][]byte{
		"nothing, compressed":     compressed(t, nil),
		"an endless user message": message(t, userKind, fields{"UserMsgLen": 1 << 62}),
		"a node with one version": state([]byte{1}),
	}
}

// Without the screen, each of these ends the process.
func TestPromise17AMalformedMessageOfAMemberEndsNoNode(t *testing.T) {
	for name, malformed := range malformedStreams(t) {
		for _, gossip := range []string{"encrypted", "in the clear"} {
			t.Run(name+", "+gossip, func(t *testing.T) {
				w := newWorld(t)
				o, sent := w.options("a"), sealedForStream(t, malformed)
				if gossip == "in the clear" {
					o.Keys, sent = nil, malformed
				}
				registry := prometheus.NewRegistry()
				o.Registerer = registry
				a := w.start(o)

				conn, err := net.Dial("tcp", a.Addr())
				require.NoError(t, err)
				defer func() { _ = conn.Close() }()
				require.NoError(t, conn.SetDeadline(time.Now().Add(patience)))
				_, err = conn.Write(append(labelOf(fed), sent...))
				require.NoError(t, err)
				_, _ = io.Copy(io.Discard, conn) // until the node closes or resets the connection
				assert.Equal(t, 1.0, refusals(t, registry, "malformed"))

				newcomer := w.newcomer("b", a)
				newcomer.Keys = o.Keys
				w.together(a, w.start(newcomer))
			})
		}
	}
}

func TestACompressedPacketIsRefusedHoweverItIsWrapped(t *testing.T) {
	w := newWorld(t)
	o, registry := w.options("a"), prometheus.NewRegistry()
	o.Registerer = registry
	a := w.start(o)
	conn, err := net.Dial("udp", a.Addr())
	require.NoError(t, err)
	defer func() { _ = conn.Close() }()

	bomb := compressed(t, make([]byte, 1<<20))
	checksummed := append(binary.BigEndian.AppendUint32([]byte{checksumKind}, crc32.ChecksumIEEE(bomb)), bomb...)
	packets := [][]byte{bomb, checksummed, compound([]byte{userKind}, bomb), compound(nil, compound(bomb))}
	for _, plain := range packets {
		packet, err := labelled(fed, sealed(t, plain, nil))
		require.NoError(t, err)
		_, err = conn.Write(packet)
		require.NoError(t, err)
	}
	assert.Eventually(t, func() bool { return refusals(t, registry, "malformed") == float64(len(packets)) },
		10*time.Second, time.Millisecond)
}

func FuzzScreen(f *testing.F) {
	for _, malformed := range malformedStreams(f) {
		f.Add(malformed)
	}
	f.Add(compound([]byte{userKind}, compound(compressed(f, nil))))
	f.Fuzz(func(t *testing.T, b []byte) {
		packetErr, streamErr := screenPacket(b, nil), screenStream(bytes.NewReader(b), nil)
		if len(b) > 0 && b[0] == compressedKind {
			require.Error(t, packetErr)
			require.Error(t, streamErr)
		}
	})
}
