package filestore

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/data/catalogue/s3"
)

// schemeBucket comes before the scheme of an S3 service's endpoint, in the location of a bucket
// there: s3+https://s3.example.org/BUCKET/KEY.
const schemeBucket = "s3+"

// OfBucket is the place of a bucket's object in a store of this node, which has the key for it, by
// the object's location: s3://BUCKET/KEY, or that with the endpoint.
func (svc *Service) OfBucket(object ivoa.Location) (at ivoa.Stored, found bool) {
	location := object.Unredacted()
	if scheme, _, _ := strings.Cut(location, ":"); scheme != "s3" && !strings.HasPrefix(scheme, schemeBucket) {
		return at, false
	}
	longest := 0
	for _, n := range svc.named {
		for _, prefix := range []string{n.prefix, atEndpoint(n.S3)} {
			if rest, below := strings.CutPrefix(location, prefix); below && len(prefix) > longest {
				at, longest = ivoa.Stored{Node: string(svc.node.Name), Store: n.Name, Path: unescaped(rest)}, len(prefix)
			}
		}
	}
	return at, longest > 0
}

// atEndpoint is the beginning of the locations of a bucket's objects that name the endpoint; "": it is none.
func atEndpoint(b config.Bucket) string {
	if b.Bucket == "" {
		return ""
	}
	return schemeBucket + strings.ToLower(strings.TrimRight(b.Endpoint, "/")) + "/" + strings.Trim(b.Bucket+"/"+strings.Trim(b.Prefix, "/"), "/") + "/"
}

func unescaped(path string) string {
	if plain, err := url.PathUnescape(path); err == nil {
		return plain
	}
	return path
}

// OpenPublic opens a bucket that takes files from anybody. Its user has named it: transport reaches
// such places, and no others.
func OpenPublic(endpoint, bucket string, transport http.RoundTripper) (*Bucket, error) {
	service, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	client, err := minio.New(service.Host, &minio.Options{
		Creds: credentials.NewStatic("", "", "", credentials.SignatureAnonymous), Secure: service.Scheme == "https", MaxRetries: tries,
		Region: s3.RegionOf(service), Transport: transport,
	})
	if err != nil {
		return nil, fmt.Errorf("the endpoint of the bucket: %w", err)
	}
	return &Bucket{core: minio.Core{Client: client}, name: bucket, public: service.Host + "/" + bucket, maxStream: maxParts * partBytes}, nil
}
