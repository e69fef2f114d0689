package stageout

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"hash/adler32"
	"io"
	"strings"
)

// Servers tell the checksum of what they have kept in headers: storage of the grid as Digest (RFC
// 3230), newer servers as Repr-Digest (RFC 9530), and services like S3 in headers of their own.

// sums are the checksums of what was sent, in bytes, by their names in headers.
type sums map[string][]byte

// sums computes further checksums while the file is sent, and returns them once it was.
func (b *body) sums() func() sums {
	adler, md := adler32.New(), md5.New()
	b.also = io.MultiWriter(adler, md)
	return func() sums {
		if b.read != b.Size { // the server has answered early
			return sums{"sha-256": fromHex(b.SHA256)}
		}
		return sums{"sha-256": b.sum.Sum(nil), "md5": md.Sum(nil), "adler32": adler.Sum(nil)}
	}
}

// checksums reads a file for its checksums.
func (s source) checksums(ctx context.Context) (sums, error) {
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

func fromHex(text string) []byte {
	sum, _ := hex.DecodeString(text)
	return sum
}

// reprDigest writes a SHA-256 for the header of that name.
func reprDigest(sha256 string) string {
	return "sha-256=:" + base64.StdEncoding.EncodeToString(fromHex(sha256)) + ":"
}

// headers are what the answer to a request may have.
type headers interface{ Get(name string) string }

// told are the checksums in an answer.
func told(h headers) sums {
	all := sums{}
	for part := range strings.SplitSeq(h.Get("Repr-Digest"), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		if sum, err := base64.StdEncoding.DecodeString(strings.Trim(value, ":")); err == nil && value != "" {
			all[strings.ToLower(name)] = sum
		}
	}
	for part := range strings.SplitSeq(h.Get("Digest"), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		name = strings.ToLower(name)
		sum, err := base64.StdEncoding.DecodeString(value)
		if name == "adler32" { // which is written in hexadecimal, without the zeros before it by some
			sum, err = hex.DecodeString(strings.Repeat("0", max(0, 8-len(value))) + value)
		}
		if err == nil && value != "" {
			all[name] = sum
		}
	}
	if sum, err := base64.StdEncoding.DecodeString(h.Get("X-Amz-Checksum-Sha256")); err == nil && len(sum) > 0 {
		all["sha-256"] = sum
	}
	return all
}

// confirmed reports whether an answer has a checksum of what was sent. Another one may be that of
// the answer itself, or of something encrypted.
func (s sums) confirmed(h headers) bool {
	for name, sum := range told(h) {
		if len(s[name]) > 0 && string(s[name]) == string(sum) {
			return true
		}
	}
	return len(s["md5"]) > 0 && strings.Trim(h.Get("ETag"), `"`) == hex.EncodeToString(s["md5"])
}

// contradicted is the name of a checksum of the file that differs from that of what was sent; "":
// none does.
func (s sums) contradicted(h headers) string {
	for name, sum := range told(h) {
		if len(s[name]) == len(sum) && string(s[name]) != string(sum) {
			return name
		}
	}
	return ""
}
