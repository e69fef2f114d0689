package transfer

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// The headers by which a Transport and a Server move a body over several streams. They hold for one hop. So none begins
// with "Starling-": a node passes those on from another's answer.
const (
	// acceptHeader says that its sender can join parts. An answer has it if its request had.
	acceptHeader = "Accept-Parts"
	// bodyHeader is "ID LENGTH" in a message whose body comes in parts.
	bodyHeader = "Body-In-Parts"
	// streamHeader has that ID in the request for a further stream, and in its answer.
	streamHeader = "Parts-Of"
	// failureHeader says why a request's parts didn't arrive.
	failureHeader = "Parts-Failure"

	// partsEncoding is the last Content-Encoding of such a request, so that no other server takes it for an empty file.
	partsEncoding = "parts"

	failedToConnect = "no-stream"
	failedMidway    = "broken"
)

const (
	// maxStreams is how many connections one body uses. One gets about 7 MB/s at 300 ms with Linux's default buffers.
	maxStreams = 8
	// maxStreamsEach bounds the further connections to one server, and those that a server gives one user or peer.
	maxStreamsEach = 32
	// minSplit is the size from which further connections save more round trips than they take, in bytes.
	minSplit = 8 << 20
)

func formatBody(id string, size int64) string { return fmt.Sprintf("%s %d", id, size) }

func parseBody(h http.Header) (id string, size int64, found bool) {
	id, length, _ := strings.Cut(h.Get(bodyHeader), " ")
	size, err := strconv.ParseInt(length, 10, 64)
	return id, size, err == nil && size > 0
}

func removePartHeaders(h http.Header) {
	for _, name := range []string{acceptHeader, bodyHeader, streamHeader, failureHeader} {
		h.Del(name)
	}
}

// setLength restores the header of a body that was joined.
func setLength(h http.Header, size int64) { h.Set("Content-Length", strconv.FormatInt(size, 10)) }
