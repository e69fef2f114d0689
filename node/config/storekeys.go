package config

import (
	"slices"
	"strings"
)

// Store is a place of the site where users' files lie by name.
type Store struct {
	// Its name in locations: lower-case letters, digits and hyphens.
	Name string `key:"name"`
	// The directory of this machine that it is. Nothing outside of it can be reached,
	// whatever links lie in it.
	Directory string `key:"directory" optional:"yes"`
	// The S3 bucket that it is, instead of a directory.
	S3 Bucket `key:"s3" optional:"yes"`
	// The URL below which clients know its files. Default: file:// and the directory, or s3://
	// and the bucket.
	URL string `key:"url" optional:"yes"`
	// Whom it is for. Default: everybody whom the site serves.
	Serves StoreServes `key:"serves" optional:"yes"`
	// Whether it can only be read.
	ReadOnly bool `key:"readOnly" optional:"yes"`
	// Whether all its users can remove any of its files, with `starling rm`. With mount they always can.
	Removable bool `key:"removable" optional:"yes"`
	// Whether sessions at this node can mount directories of it and write to them live. All
	// that lies there must then be of the users whom it is for.
	Mount bool `key:"mount" optional:"yes"`
	// Whether sessions read its files in place, without a copy. All machines that run
	// sessions must have the directory.
	InPlace bool `key:"inPlace" optional:"yes"`
	// Whether only jobs use it, in place and with the rights of their users' logins (localUsers).
	// The node never opens it. The executor's configuration needs the same entry.
	AsUser bool `key:"asUser" optional:"yes"`
}

// Bucket is a bucket of an S3 service.
type Bucket struct {
	// The service's URL, such as https://s3.example.org.
	Endpoint string `key:"endpoint" optional:"yes"`
	// The bucket's name; for a tenant of Ceph, TENANT:BUCKET.
	Bucket string `key:"bucket" optional:"yes"`
	// The directory in the bucket that is the store. Default: all of the bucket.
	Prefix string `key:"prefix" optional:"yes"`
	// Default: at Amazon, the region that the endpoint names, or else the bucket's. Elsewhere
	// us-east-1, which most services take.
	Region string `key:"region" optional:"yes"`
	// The access key. Default: that of the environment (AWS_ACCESS_KEY_ID and
	// AWS_SECRET_ACCESS_KEY).
	AccessKey string `key:"accessKey" optional:"yes"`
	// The file that holds the secret key, with mode 0600.
	SecretFile string `key:"secretFile" optional:"yes"`
	// The PEM file of the authority that has signed the service's certificate. Default: the
	// system's authorities.
	CA string `key:"ca" optional:"yes"`
}

// StoreServes is whom a store is for.
type StoreServes struct {
	// Only those whom one of these issuers knows.
	Issuers []string `key:"issuers" optional:"yes"`
	// Only these users, and those of the groups and proposals below.
	Users []string `key:"users" optional:"yes"`
	// Only members of these groups, and the users above and below.
	Groups []string `key:"groups" optional:"yes"`
	// Only who asks on behalf of these proposals, and the users above.
	Proposals []string `key:"proposals" optional:"yes"`
}

// Prefix is the beginning of the URLs by which clients know the store's files.
func (s Store) Prefix() string {
	if s.URL != "" {
		return strings.TrimRight(s.URL, "/") + "/"
	}
	if s.S3.Bucket != "" {
		return strings.TrimRight("s3://"+s.S3.Bucket+"/"+s.S3.Prefix, "/") + "/"
	}
	return "file://" + strings.TrimRight(s.Directory, "/") + "/"
}

// AsUserStores are those that the node never opens.
func (c *Config) AsUserStores() []Store {
	return slices.DeleteFunc(slices.Clone(c.Stores), func(s Store) bool { return !s.AsUser })
}

// Writable leaves out the stores that are read-only.
func Writable(stores []Store) []Store {
	return slices.DeleteFunc(slices.Clone(stores), func(s Store) bool { return s.ReadOnly })
}

// Directories lists those of stores.
func Directories(stores []Store) (all []string) {
	for _, s := range stores {
		all = append(all, s.Directory)
	}
	return all
}
