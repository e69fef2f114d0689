// Package s3 finds objects of S3 services: one, or all whose keys begin alike, as the files of a
// directory. It asks with the site's keys where there are some for a bucket, and else as anybody.
// Who fetches an object of such a bucket gets a URL that is signed for a short time.
package s3
