package filestore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"starling/api/auth/exchange"
	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/data/catalogue/s3"
	"starling/node/problem"
)

// Bucket is a store in a bucket of an S3 service, or in a directory of one. What is written
// appears once it is whole; so does S3 itself.
type Bucket struct {
	core     minio.Core
	name     string
	prefix   string // of all keys: "", or with a slash at its end
	readOnly bool
	public   string // how it is called, where it isn't a store of the site's; "": it is one
	// maxStream bounds a file whose size isn't known, in bytes.
	maxStream int64
}

const (
	// tries is how often a request is made. Who asks for more than that waits longer between.
	tries = 3
	// partBytes is the size of the parts of a file whose own size isn't known. Each is held in memory.
	partBytes = 64 << 20
	// maxParts is how many parts S3 takes. The client completes an upload after the last, whatever is left of it.
	maxParts = 10_000
	// maxSinglePut is the most that S3 takes in one request.
	maxSinglePut = 5 << 30
	// maxKey is the longest key that S3 takes, in bytes.
	maxKey = 1024
)

func openBucket(c config.Store, proxy outbound.Proxy) (*Bucket, error) {
	service, err := url.Parse(c.S3.Endpoint)
	if err != nil {
		return nil, err
	}
	keys := credentials.NewEnvAWS()
	if c.S3.AccessKey != "" {
		secret, err := exchange.SecretFile(c.S3.SecretFile)()
		if err != nil {
			return nil, err
		}
		keys = credentials.NewStaticV4(c.S3.AccessKey, secret.Reveal(), "")
	}
	authority, err := authorityOf(c.S3.CA)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(c.S3.Region, s3.RegionOf(service))
	client, err := minio.New(service.Host, &minio.Options{
		Creds: keys, Secure: service.Scheme == "https", Region: region, MaxRetries: tries,
		// Where the service is, the site's operator has said.
		Transport: outbound.New(outbound.Options{AllowPrivate: true, Proxy: proxy, RootCAs: authority, Headers: time.Minute}).Transport,
	})
	if err != nil {
		return nil, err
	}
	prefix := strings.Trim(c.S3.Prefix, "/")
	if prefix != "" {
		prefix += "/"
	}
	return &Bucket{core: minio.Core{Client: client}, name: c.S3.Bucket, prefix: prefix, readOnly: c.ReadOnly, maxStream: maxParts * partBytes}, nil
}

// authorityOf reads certificates from a PEM file; nil, for the system's, where there is none.
func authorityOf(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s holds no certificate in PEM", file)
	}
	return pool, nil
}

// key is the key of a path's file.
func (b *Bucket) key(at string) (string, error) {
	if err := ivoa.CheckStoredPath(at); err != nil {
		return "", &problem.Problem{Code: problem.CodeInvalid, Field: "path", Detail: err.Error()}
	}
	if s3utils.CheckValidBucketName(b.name) != nil { // the client's own refusals would look like an outage
		return "", problem.New(problem.CodeInvalid, "%.80q is no name of a bucket", b.name)
	}
	key := b.prefix + strings.TrimSuffix(at, "/")
	if key != "" && strings.TrimSpace(key) == "" {
		return "", problem.New(problem.CodeInvalid, "a bucket can't hold %.200s: its name is blank", quoted(at))
	}
	if !utf8.ValidString(key) || len(key) > maxKey {
		return "", problem.New(problem.CodeInvalid, "a bucket can't hold %.200s: its keys are UTF-8 of at most %d bytes", quoted(at), maxKey)
	}
	return key, nil
}

// Stat implements Store.
func (b *Bucket) Stat(ctx context.Context, at string) (Info, error) {
	key, err := b.key(at)
	if err != nil {
		return Info{}, err
	}
	if at == "" {
		return Info{Directory: true}, nil
	}
	info := Info{Name: ivoa.Stored{Path: at}.Name()}
	if !strings.HasSuffix(at, "/") {
		found, err := b.core.StatObject(ctx, b.name, key, minio.StatObjectOptions{})
		if err == nil {
			info.Bytes, info.Modified = found.Size, found.LastModified
			return info, nil
		}
		if !absent(err) {
			return info, b.failure(at, err)
		}
	}
	if info.Directory, err = b.holds(ctx, key+"/"); err != nil {
		return info, b.failure(at, err)
	}
	if !info.Directory {
		return info, problem.New(problem.CodeNotFound, "there is no %s", quoted(at))
	}
	return info, nil
}

// Write implements Store. Large files are sent in parts; those of a file that was given up are
// removed, or by the bucket's own rules where the node has died.
func (b *Bucket) Write(ctx context.Context, at string, body io.Reader, size int64) (Info, error) {
	key, err := b.key(at)
	switch {
	case err != nil:
		return Info{}, err
	case b.readOnly:
		return Info{}, errReadOnly
	case ivoa.Stored{Path: at}.Directory():
		return Info{}, problem.New(problem.CodeInvalid, "%s names a directory; a file's name has no slash at its end", quoted(at))
	}
	if err := b.checkPlace(ctx, at); err != nil {
		return Info{}, err
	}
	source := &exactly{body: body, size: size, limit: b.maxStream}
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", SendContentMd5: true}
	if size < 0 {
		options.PartSize = partBytes
	}
	written, err := b.core.Client.PutObject(ctx, b.name, key, source, size, options)
	if b.public != "" && size > 0 && source.read == 0 && minio.ToErrorResponse(err).Code == minio.AccessDenied {
		// Most services refuse to begin a multipart upload without a key.
		if size > maxSinglePut {
			return Info{}, problem.New(problem.CodeForbidden, "%s takes no file over 5 GiB without a key: have the site's operator make it a store", b.called())
		}
		options.DisableMultipart, options.SendContentMd5 = true, false // a checksum would need the whole file in memory
		written, err = b.core.Client.PutObject(ctx, b.name, key, source, size, options)
	}
	if source.failed != nil {
		return Info{}, source.failed
	}
	if err != nil {
		return Info{}, b.failure(at, err)
	}
	return Info{Name: ivoa.Stored{Path: at}.Name(), Bytes: written.Size, Modified: written.LastModified}, nil
}

// exactly is a body that must have a size, or with -1 at most limit bytes. The client reads no further than that. It
// keeps the error of its own, which isn't the service's.
type exactly struct {
	body        io.Reader
	size, limit int64
	read        int64
	failed      error
}

// errBody stands in for the error of a body. The client would take io.ErrUnexpectedEOF for its end, and store the rest.
var errBody = errors.New("the file can't be read to its end")

// Read implements io.Reader. The last bytes are given only if there are no more.
func (e *exactly) Read(p []byte) (int, error) {
	if e.failed != nil {
		return 0, errBody
	}
	n, err := e.body.Read(p)
	e.read += int64(n)
	if err == nil && (e.read == e.size || e.size < 0 && e.read == e.limit) {
		var more int
		more, err = io.ReadFull(e.body, make([]byte, 1))
		e.read += int64(more)
	}
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		e.failed = err
	case e.size < 0 && e.read > e.limit:
		e.failed = problem.New(problem.CodeTooLarge, "a bucket takes at most %s without a length: send the file with Content-Length", config.Size(e.limit))
	case e.size >= 0 && (e.read > e.size || err != nil && e.read < e.size):
		e.failed = problem.New(problem.CodeInvalid, "%d bytes were announced, and %s", e.size, came(e.read, e.size))
	default:
		return n, err
	}
	return 0, errBody
}

// MakeDirectory implements Store: S3 has no directories, but an empty object whose key ends
// with a slash is taken for one.
func (b *Bucket) MakeDirectory(ctx context.Context, at string) error {
	key, err := b.key(at)
	switch {
	case err != nil:
		return err
	case b.readOnly:
		return errReadOnly
	case at == "":
		return nil
	}
	if err := b.checkPlace(ctx, strings.TrimSuffix(at, "/")+"/"); err != nil {
		return err
	}
	_, err = b.core.Client.PutObject(ctx, b.name, key+"/", bytes.NewReader(nil), 0, minio.PutObjectOptions{})
	return b.failure(at, err)
}

// Remove implements Store.
func (b *Bucket) Remove(ctx context.Context, at string) error {
	key, err := b.key(at)
	if err != nil {
		return err
	}
	if b.readOnly {
		return errReadOnly
	}
	if at == "" {
		return errWholeStore
	}
	info, err := b.Stat(ctx, at)
	switch hasSlash := strings.HasSuffix(at, "/"); {
	case err != nil:
		return err
	case info.Directory && !hasSlash:
		return errRemovesDirectory(at)
	case !hasSlash:
		return b.failure(at, b.core.RemoveObject(ctx, b.name, key, minio.RemoveObjectOptions{}))
	}
	for found, err := range b.objects(ctx, key+"/", mostKeys) {
		if err != nil {
			return b.failure(at, err)
		}
		if err := b.core.RemoveObject(ctx, b.name, found.Key, minio.RemoveObjectOptions{}); err != nil {
			return b.failure(at, err)
		}
	}
	return nil
}

func absent(err error) bool {
	answer := minio.ToErrorResponse(err)
	return answer.StatusCode == 404 && answer.Code != minio.NoSuchBucket
}

// failure says in words for users what the service has answered.
func (b *Bucket) failure(at string, err error) error {
	if err == nil {
		return nil
	}
	answer := minio.ToErrorResponse(err)
	switch refusal := outbound.Permanent(err); {
	case absent(err):
		return problem.New(problem.CodeNotFound, "there is no %s", quoted(at))
	case refusal != nil:
		return problem.New(problem.CodeForbidden, "%s can't be reached: %v", b.called(), refusal)
	case outbound.Temporary(answer.StatusCode), answer.StatusCode == 0:
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: b.called() + " doesn't answer at present" + coded(answer.Code)}
	case s3.WrongRegion(err) != "" && b.public != "":
		return problem.New(problem.CodeForbidden, "%s %s: use that region's endpoint", b.called(), s3.WrongRegion(err))
	case s3.WrongRegion(err) != "":
		return problem.New(problem.CodeForbidden, "%s %s; the site's operator must set s3.region", b.called(), s3.WrongRegion(err))
	case b.public != "":
		return problem.New(problem.CodeForbidden, "%s refuses uploads without a key%s: use a presigned URL, or have the site's operator make it a store", b.called(), coded(answer.Code))
	}
	return problem.New(problem.CodeForbidden, "the bucket of this store refuses it%s; the site's operator can see why", coded(answer.Code))
}

func (b *Bucket) called() string {
	if b.public != "" {
		return "bucket " + b.public
	}
	return "the bucket of this store"
}

func coded(code string) string {
	if code == "" {
		return ""
	}
	return " (" + code + ")"
}
