package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	parse "starling/node/broker/request"
)

// Promise 11: what no executor could start, or fetch, is NO when it is asked.
func TestPromise11WhatCouldNeverBeginIsNo(t *testing.T) {
	container := func(image, rest string) string {
		return "executable: {kind: docker-container, image: {" + image + "}" + rest + "}"
	}
	process := func(rest string) string { return "executable: {kind: process, command: [a], " + rest + "}" }
	from := func(location string) string {
		return program + "data: [{kind: simple-data, meta: {name: table}, location: '" + location + "'}]"
	}
	for name, c := range map[string]struct{ request, text string }{
		"image name":         {container("locations: [Not An Image]", ""), `location 1 of image: the image's location "Not An Image" is no name of an image`},
		"image digest":       {container("locations: [a], digest: beef", ""), `digest of image is "beef": it must be "sha256:" followed by 64 hexadecimal digits`},
		"port -1":            {container("locations: [a]", ", network: {ports: [{internal: {port: -1}}]}"), "port of internal of port 1 of network is -1: a port must be from 1 to 65535"},
		"protocol of a port": {container("locations: [a]", ", network: {ports: [{internal: {port: 1}, protocol: SCTP}]}"), `protocol of port 1 of network is "SCTP": it must be UDP, TCP, HTTP or HTTPS`},
		"long argument":      {"executable: {kind: process, command: [a, " + strings.Repeat("x", ivoa.MaxArgumentBytes+1) + "]}", "word 2 of command: 131072 bytes are too long: programs take at most 131071 at a time"},
		"long variable":      {process("environment: {A: " + strings.Repeat("x", ivoa.MaxArgumentBytes-1) + "}"), "environment: 131072 bytes are too long"},
		"variable's name":    {process("environment: {a=b: c}"), `environment: "a=b" is no name for an environment variable`},
		"URL's port":         {from("http://127.0.0.1:-1/x"), "location of data table: the port of a URL must be a number from 1 to 65535"},
		"URL's large port":   {from("http://127.0.0.1:99999/x"), "location of data table: the port of a URL must be a number from 1 to 65535"},
		"URL without a host": {from("http:///x"), "location of data table: the URL names no host"},
		"password":           {from("https://alice:secret@127.0.0.1/x"), "location of data table: a URL must not contain a user name or password"},
		"cost reversed":      {program + "costs: [{kind: simple-minmax-float-cost, type: monetary, min: 2, max: 1}]", "cost 1: min 2 is more than max 1"},
	} {
		t.Run(name, func(t *testing.T) {
			q, err := read(t, c.request)
			require.NoError(t, err)
			require.NotEmpty(t, q.Objections)
			complete(t, q.Objections[0])
			assert.Contains(t, q.Objections[0].Text, c.text)
			assert.NotContains(t, q.Objections[0].Text, "secret")
		})
	}
}

// What Docker and the kernel take is taken.
func TestNamesAndDigestsAreTakenInAnySpelling(t *testing.T) {
	digits := strings.Repeat("aB", 32)
	q, err := read(t, "executable: {kind: docker-container, image: {locations: ['docker://a', 'ghcr.io/b/c:1@sha256:"+strings.ToLower(digits)+"'], digest: "+digits+"}, environment: {my.var: 1, 'a b': c}, network: {ports: [{internal: {port: 80}, protocol: http}]}}")
	require.NoError(t, err)
	assert.Empty(t, q.Objections)
	assert.Equal(t, "sha256:"+strings.ToLower(digits), q.Request.Executable.(*ivoa.DockerContainer).Image.Digest)
}

// Two data that are mounted in one place are two files there, and must have two names.
func TestDataShareAPlace(t *testing.T) {
	two := func(first, second, rest string) *parse.Parsed {
		q, err := read(t, program+`compute:
  kind: simple-compute
  volumes:
    - {kind: simple-volume-mount, path: /input, resource: a}
    - {kind: simple-volume-mount, path: /input/, resource: b`+rest+`}
storage: [{kind: simple-storage, meta: {name: s}}]
data:
  - {kind: simple-data, meta: {name: a}, location: 'http://127.0.0.1/`+first+`'}
  - {kind: simple-data, meta: {name: b}, location: 'http://127.0.0.1/`+second+`'}
`)
		require.NoError(t, err)
		return q
	}
	assert.Empty(t, two("x.csv", "y.csv", "").Objections)
	q := two("1/x.csv?a=b", "2/x.csv", "")
	require.Len(t, q.Objections, 1)
	assert.Equal(t, "data a and data b would both be the file /input/x.csv: mount one of them at another path", q.Objections[0].Text)
	q = two("x.csv", "y.csv", ", mode: READWRITE")
	require.Len(t, q.Objections, 1)
	assert.Contains(t, q.Objections[0].Text, "path of volume 2: another volume is mounted at /input/ already; only data resources with the same mode can share a mount point")
}
