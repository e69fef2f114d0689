package s3

import (
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"starling/api/ivoa"
	"starling/node/data/catalogue"
)

// place is a bucket of a service.
type place struct {
	service *url.URL // without a path
	bucket  string
	// named says that the bucket's name is the beginning of the host's, and not of the path.
	named bool
}

const templates = "https://HOST/{bucket}/{object} or https://{bucket}.HOST/{object}"

// placeOf reads where a request's data are. Its template says how the URLs of objects are made, by
// which the service is asked too.
func placeOf(x *ivoa.S3DataResource) (place, error) {
	if err := s3utils.CheckValidBucketName(x.Bucket); err != nil {
		return place{}, catalogue.Unknown("%.80q is no name of a bucket", x.Bucket)
	}
	endpoint := strings.TrimRight(x.Endpoint, "/")
	if endpoint != "" && !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	p := place{bucket: x.Bucket}
	if x.Template != "" {
		scheme, host, _ := strings.Cut(endpoint, "://")
		if scheme == "" {
			scheme = "https"
		}
		template := x.Template
		if rest, begins := strings.CutPrefix(template, "{endpoint}"); begins {
			template = endpoint + rest
		}
		if !strings.Contains(template, "://") {
			template = scheme + "://" + template
		}
		scheme, rest, _ := strings.Cut(strings.ReplaceAll(template, "{endpoint}", host), "://")
		at, path, _ := strings.Cut(rest, "/")
		at, p.named = strings.CutPrefix(at, "{bucket}.")
		if path != map[bool]string{true: "{object}", false: "{bucket}/{object}"}[p.named] || strings.ContainsAny(at, "{}") {
			return place{}, catalogue.Unknown("the template of their URLs is %.200q: it is %s", x.Template, templates)
		}
		if endpoint != "" && !strings.EqualFold(endpoint, scheme+"://"+at) {
			return place{}, catalogue.Unknown("the template of their URLs leads to another service than their endpoint, %.200q", x.Endpoint)
		}
		endpoint = scheme + "://" + at
	}
	service, err := url.Parse(endpoint)
	if err != nil || service.Host == "" || service.Path != "" || service.RawQuery != "" || service.User != nil || service.Scheme != "https" && service.Scheme != "http" {
		return place{}, catalogue.Unknown("their endpoint is %.200q: it is the URL of an S3 service, such as https://s3.example.org", x.Endpoint)
	}
	p.service = service
	return p, nil
}

// locate is the URL of an object.
func (p place) locate(key string) string {
	host, path := p.service.Host, "/"+p.bucket+"/"
	if p.named {
		host, path = p.bucket+"."+host, "/"
	}
	return p.service.Scheme + "://" + host + path + s3utils.EncodePath(key)
}

// keyOf finds the object at a URL that locate has made for a service.
func keyOf(location string, service *url.URL) (at place, key string, found bool) {
	u, err := url.Parse(location)
	if err != nil || !strings.EqualFold(u.Scheme, service.Scheme) || u.RawQuery != "" {
		return place{}, "", false
	}
	path := strings.TrimPrefix(u.Path, "/")
	at.service = service
	if strings.EqualFold(u.Host, service.Host) {
		at.bucket, key, found = strings.Cut(path, "/")
	} else if bucket, beside := strings.CutSuffix(strings.ToLower(u.Host), "."+strings.ToLower(service.Host)); beside {
		at.bucket, at.named, key, found = bucket, true, path, true
	}
	return at, key, found && key != "" && ivoa.CheckStoredPath(key) == nil // some servers follow dots, out of a directory
}
