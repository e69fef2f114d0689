package stageout

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"starling/node/data/checksum"
	"strings"
)

// sums has the checksums that storage may name computed too, and returns them once the file was sent.
func (b *body) sums() func() checksum.Sums {
	_ = b.hasher.Add(checksum.Adler32, checksum.MD5) // they are known
	return func() checksum.Sums {
		if !b.whole.Load() && b.Size > 0 { // the server has answered early
			return checksum.Of(b.Size, b.SHA256).Sums
		}
		return b.hasher.Content().Sums
	}
}

// checksums reads a file for its checksums.
func (s source) checksums(ctx context.Context) (checksum.Sums, error) {
	content, err := s.body(nil)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	defer context.AfterFunc(ctx, func() { _ = content.Close() })()
	all := content.sums()
	if _, err := io.Copy(io.Discard, content); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return all(), nil
}

// confirms reports whether an answer has a checksum of what was sent. Another one may be that of the answer itself, or
// of something encrypted.
func confirms(h http.Header, sent checksum.Sums) bool {
	for algorithm, sum := range checksum.FromHeader(h) {
		if sent[algorithm] == sum {
			return true
		}
	}
	return sent[checksum.MD5] != "" && strings.Trim(h.Get("ETag"), `"`) == sent[checksum.MD5]
}
