package config

import (
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// fileURL reports whether a text is the URL of a directory, without characters that have to be
// escaped.
func fileURL(text string) bool {
	path, found := strings.CutPrefix(text, "file://")
	return found && filepath.IsAbs(path) && plainName(text, maxRuleArg) && !strings.ContainsAny(text, "?#%")
}

const maxStores = 100

// stores reports what is wrong with the site's stores.
func (k checker) stores(c *Config) {
	k.want(len(c.Stores) <= maxStores, "stores", "are %d; a site has at most %d", len(c.Stores), maxStores)
	for i, s := range c.Stores {
		key := fmt.Sprintf("stores[%d]", i)
		k.want(ivoa.IsStoreName(s.Name) && s.Name != ivoa.StoreHome, key+".name", "%q is no name of a store: it has lower-case letters, digits and hyphens, and home and uploads are taken", s.Name)
		before := slices.IndexFunc(c.Stores[:i], func(o Store) bool { return o.Name == s.Name })
		k.want(before < 0, key+".name", "%s is that of stores[%d] too", s.Name, before)
		if s.S3 != (Bucket{}) {
			k.bucket(key, s)
		} else {
			k.want(filepath.IsAbs(s.Directory) && filepath.Clean(s.Directory) != "/", key+".directory", "%q is no directory's absolute path, as /data/shared is", s.Directory)
		}
		k.want(s.URL == "" || elementURL(s.URL) || fileURL(s.URL) || bucketURL.MatchString(s.URL), key+".url", "%q is no URL below which files lie, as file:///data/shared is", s.URL)
		k.asUserStore(c, key, s)
		k.want(!s.Mount || !s.ReadOnly, key+".mount", "is for writing, and the store is read-only")
		k.want(!s.Removable || !s.ReadOnly, key+".removable", "can't be set for a store that is read-only")
	}
}

var (
	// bucketName allows Ceph's TENANT:BUCKET, and the capitals and underscores of old buckets.
	bucketName = regexp.MustCompile(`^[A-Za-z0-9][\w.:-]{1,61}[A-Za-z0-9]$`)
	bucketURL  = regexp.MustCompile(`^s3://[a-z0-9][a-z0-9.-]{1,61}[a-z0-9](/[\w.-]+)*/?$`)
)

// bucket reports what is wrong with a store that is one.
func (k checker) bucket(key string, s Store) {
	at := key + ".s3"
	k.want(s.Directory == "", key+".directory", "is given, and a bucket too: a store is one of them")
	k.want(!s.InPlace, key+".inPlace", "is for directories: a bucket can't be mounted")
	k.want(!s.Mount, key+".mount", "is for directories: a bucket can't be mounted")
	u, err := url.Parse(s.S3.Endpoint)
	k.want(err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && strings.Trim(u.Path, "/") == "" && u.RawQuery == "",
		at+".endpoint", "%q is no URL of a service, as https://s3.example.org is", s.S3.Endpoint)
	k.want(bucketName.MatchString(s.S3.Bucket), at+".bucket", "%q is no name of a bucket", s.S3.Bucket)
	k.want(ivoa.CheckStoredPath(s.S3.Prefix) == nil, at+".prefix", "%q is no directory, as shared/data is", s.S3.Prefix)
	k.want((s.S3.AccessKey == "") == (s.S3.SecretFile == ""), at+".secretFile", "goes with accessKey: give both, or neither to use the environment's")
}
