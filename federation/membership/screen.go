package membership

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// memberlist v0.6.0 panics or runs out of memory on some malformed messages, so one member could end all nodes. The
// screen refuses those messages before memberlist reads them. Delete it with the upgrade to v0.7.0, which checks them.

// The kinds of memberlist's messages that the screen looks at.
const (
	stateKind      = 6
	compoundKind   = 7
	userKind       = 8
	compressedKind = 9
	checksumKind   = 12
)

// versionsOfNode is how many protocol versions memberlist reads of each node in a state.
const versionsOfNode = 6

// screenStream reads as much of a connection's message as it must check. Nodes send no user messages over
// connections, and compress nothing.
func screenStream(from io.Reader, keys [][]byte) error {
	var kind [1]byte
	if _, err := io.ReadFull(from, kind[:]); err != nil {
		return err
	}
	switch kind[0] {
	case userKind, compressedKind:
		return errMalformed
	case stateKind:
		return screenState(from)
	case encryptedKind:
		return screenEncrypted(from, keys)
	}
	return nil
}

func screenEncrypted(from io.Reader, keys [][]byte) error {
	header := []byte{encryptedKind, 0, 0, 0, 0}
	if _, err := io.ReadFull(from, header[1:]); err != nil {
		return err
	}
	ciphertext, err := io.ReadAll(io.LimitReader(from, int64(binary.BigEndian.Uint32(header[1:]))))
	if err != nil {
		return err
	}
	plain, ok := decrypt(ciphertext, header, keys)
	if !ok {
		return nil // memberlist reports the wrong key
	}
	return screenStream(bytes.NewReader(plain), nil)
}

func screenState(from io.Reader) error {
	decoder := codec.NewDecoder(from, &codec.MsgpackHandle{})
	var header struct{ Nodes int }
	if err := decoder.Decode(&header); err != nil {
		return err
	}
	for range header.Nodes {
		var node struct{ Vsn []byte }
		if err := decoder.Decode(&node); err != nil {
			return err
		}
		if len(node.Vsn) < versionsOfNode {
			return fmt.Errorf("%w: a node has %d protocol versions", errMalformed, len(node.Vsn))
		}
	}
	return nil
}

// screenPacket refuses a packet with a compressed part, which memberlist would expand without a limit.
func screenPacket(packet []byte, keys [][]byte) error {
	if len(keys) > 0 {
		packet, _ = decrypt(packet, nil, keys) // memberlist reports a wrong key
	}
	if len(packet) > 5 && packet[0] == checksumKind {
		packet = packet[5:]
	}
	if hasCompressedPart(packet) {
		return errMalformed
	}
	return nil
}

// hasCompressedPart looks into compound messages too: their kind, a count, two bytes for each length, and the parts.
func hasCompressedPart(message []byte) bool {
	if len(message) < 2 || message[0] != compoundKind {
		return len(message) > 0 && message[0] == compressedKind
	}
	end := min(2+2*int(message[1]), len(message))
	lengths, parts := message[2:end], message[end:]
	for ; len(lengths) >= 2; lengths = lengths[2:] {
		length := min(int(binary.BigEndian.Uint16(lengths)), len(parts))
		if hasCompressedPart(parts[:length]) {
			return true
		}
		parts = parts[length:]
	}
	return false
}

// decrypt opens a message of encryptedLayout: that byte, and then AES-GCM with the nonce in front.
func decrypt(ciphertext, header []byte, keys [][]byte) (plain []byte, ok bool) {
	if len(ciphertext) == 0 {
		return nil, false
	}
	for _, key := range keys {
		block, err := aes.NewCipher(key)
		if err != nil {
			continue
		}
		gcm, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			continue
		}
		if plain, err := gcm.Open(nil, nil, ciphertext[1:], header); err == nil {
			return plain, true
		}
	}
	return nil, false
}
