// Package s3test is an S3 service for tests: one bucket in memory, whose keys are right only with
// good signatures (AWS Signature Version 4), in headers and in URLs.
package s3test
