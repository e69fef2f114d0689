package request

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

// Promise 8: what another node says of data is as little trusted as what its user says.
func TestPromise8WhatIsFoundNamesFilesOfADirectory(t *testing.T) {
	check := func(files ...ivoa.FoundFile) error {
		d := &ivoa.RucioDataResource{}
		d.Place().Found = &ivoa.Found{Files: files}
		return checkFound(d)
	}
	for _, name := range []string{"", "a", "a/b.fits", "..a", "ü b"} {
		assert.NoError(t, check(ivoa.FoundFile{Name: name, Size: 1 << 50}), name)
	}
	for _, name := range []string{".", "..", "a/..", "a/.", "./a", "a//b", "../a", "/a", "a/", "a\n"} {
		assert.ErrorContains(t, check(ivoa.FoundFile{Name: name}), "which is not a valid path", name)
	}
	for _, f := range []ivoa.FoundFile{{Size: -1}, {About: -1}, {Size: 1 << 62}, {About: 1 << 62}} {
		assert.ErrorContains(t, check(f), "bytes", "four of them would have no size at all")
	}
	sent := "starling://kth/uploads/" + "5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03" + "/x"
	assert.ErrorContains(t, check(ivoa.FoundFile{Copies: []ivoa.FoundCopy{{Location: sent}}}), "users have sent")
}
