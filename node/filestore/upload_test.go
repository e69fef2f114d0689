package filestore

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
)

func uploadOf(text string) Upload {
	return Upload{User: "alice", Entry: tree.Entry{
		Path: "a/cube.fits", Kind: tree.File, Mode: 0o640, Modified: time.Unix(1e9, 0), Size: int64(len(text)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(text))),
	}}
}

func TestAnUploadResumesWhereItBroke(t *testing.T) {
	s, u := &Tree{Dir: t.TempDir()}, uploadOf("0123456789")
	require.Error(t, u.Write(t.Context(), s, 0, io.MultiReader(strings.NewReader("0123"), iotest.ErrReader(io.ErrClosedPipe))))
	_, err := s.Stat(t.Context(), u.Path)
	assert.Equal(t, problem.CodeNotFound, codeOf(t, err))
	have, err := u.Received(t.Context(), s)
	require.NoError(t, err)
	require.EqualValues(t, 4, have)

	require.NoError(t, u.Write(t.Context(), s, 4, strings.NewReader("456789")))
	assert.Equal(t, "0123456789", get(t, s, u.Path))
	info, err := s.Stat(t.Context(), u.Path)
	require.NoError(t, err)
	assert.Equal(t, u.Mode, info.Permissions())
	assert.True(t, u.Modified.Equal(info.Modified))

	for text, want := range map[string]int64{"0123456789": 10, "9876543210": 0} {
		have, err = uploadOf(text).Received(t.Context(), s)
		require.NoError(t, err)
		assert.Equal(t, want, have, "only the same content counts as there")
	}
}

func TestAnUploadWithTheChecksumOfItsBlocksIsVerifiedAlsoIfItResumes(t *testing.T) {
	first, second := sha256.Sum256([]byte("012345")), sha256.Sum256([]byte("6789"))
	u := uploadOf("0123456789")
	u.BlockSize, u.SHA256 = 6, fmt.Sprintf("%x", sha256.Sum256(append(first[:], second[:]...)))
	for text, isRight := range map[string]bool{"0123456789": true, "0x23456789": false} {
		for _, offset := range []int64{0, 4} {
			s := &Tree{Dir: t.TempDir()}
			require.Error(t, u.Write(t.Context(), s, 0, io.MultiReader(strings.NewReader(text[:offset]), iotest.ErrReader(io.ErrClosedPipe))))
			assert.Equal(t, isRight, u.Write(t.Context(), s, offset, strings.NewReader(text[offset:])) == nil, "%s from %d", text, offset)
			_, err := s.Stat(t.Context(), u.Path)
			assert.Equal(t, isRight, err == nil, "%s from %d", text, offset)
		}
	}
}

// After a loss of the network, the node waits half a minute for the request that broke.
func TestAnUploadIsToldToWaitForTheRequestThatBroke(t *testing.T) {
	s, u := &Tree{Dir: t.TempDir()}, uploadOf("0123456789")
	body, line := io.Pipe()
	ended := make(chan error)
	go func() { ended <- u.Write(t.Context(), s, 0, body) }()
	_, err := line.Write([]byte("0123"))
	require.NoError(t, err)
	require.Eventually(t, func() bool { return s.Received(u.resume(0)) == 4 }, time.Minute, time.Millisecond)
	var busy *problem.Problem
	if assert.ErrorAs(t, u.Write(t.Context(), s, 4, strings.NewReader("456789")), &busy) {
		assert.Positive(t, busy.RetryAfter)
	}
	line.CloseWithError(io.ErrUnexpectedEOF)
	assert.Error(t, <-ended)
}

func TestPromise14AnUploadWithAWrongChecksumLeavesWhatWasThere(t *testing.T) {
	bucket, _ := newBucket(t)
	text := strings.Repeat("x", tree.MaxPacked+1)
	for _, s := range []Store{&Tree{Dir: t.TempDir()}, bucket} {
		u := uploadOf(text)
		put(t, s, u.Path, "before")
		assert.ErrorIs(t, u.Write(t.Context(), s, 0, strings.NewReader("y"+text[1:])), ErrChecksum)
		assert.Equal(t, "before", get(t, s, u.Path))

		require.NoError(t, u.Write(t.Context(), s, 0, strings.NewReader(text)))
		snapshot, err := OpenSnapshot(t.Context(), s, "a/")
		require.NoError(t, err)
		var manifest bytes.Buffer
		require.NoError(t, snapshot.WriteManifest(t.Context(), &manifest))
		require.NoError(t, snapshot.Close())
		assert.Contains(t, manifest.String(), u.SHA256+" 0 cube.fits\n")
	}
}

func TestPromise8AProposalsHomeIsItsMembers(t *testing.T) {
	svc := newService(t)
	at := ivoa.Stored{Node: "jodrell", Store: ivoa.StoreProposal}
	shared, err := svc.OpenDirectly(identity.Caller{User: "alice", Proposals: []string{"P-7"}}, at, ToWrite)
	require.NoError(t, err)
	put(t, shared, "a", "0123456789")
	put(t, shared, "b", "0123456789")
	_, err = shared.Write(t.Context(), "c", strings.NewReader("x"), 1)
	assert.ErrorContains(t, err, "the home of proposal P-7 here would have more than")
	put(t, home(t, svc, identity.Caller{User: "P-7"}), "a", "a user's")

	same, err := svc.OpenDirectly(identity.Caller{User: "bob", Proposal: "P-7", Proposals: []string{"P-6", "P-7"}}, at, ToRead)
	require.NoError(t, err)
	assert.Equal(t, "0123456789", get(t, same, "a"))
	for said, caller := range map[string]identity.Caller{
		"not a member of any": {User: "carol"},
		"choose one":          {User: "bob", Proposals: []string{"P-6", "P-7"}},
		"not a member of pro": {User: "olga", Proposal: "P-7", Roles: []identity.Role{identity.RoleOperator}},
	} {
		_, err := svc.OpenDirectly(caller, at, ToRead)
		assert.ErrorContains(t, err, said)
	}
	_, err = svc.Open(identity.Caller{User: "bob", Proposals: []string{"P-7"}}, at, ToRead)
	assert.ErrorContains(t, err, "none pays for this one")

	newCalendar(t, svc).expire()
	_, err = shared.Stat(t.Context(), "a")
	assert.Equal(t, problem.CodeNotFound, codeOf(t, err), "it expires as a user's home does")
}

func TestAChecksumMayFollowAnUpload(t *testing.T) {
	const text = "0123456789"
	right, u := uploadOf(text).SHA256, uploadOf(text)
	u.SHA256 = ""
	bothWays(t, func(t *testing.T, site *sharedSite) {
		s := home(t, site.Service, alice)
		for _, begun := range []int{0, 4} {
			for trailer, isWhole := range map[string]bool{right: true, uploadOf("other").SHA256: false, strings.Repeat("-", 64): false, right[:9]: false} {
				u.Path += "x"
				require.Error(t, u.Write(t.Context(), s, 0, io.MultiReader(strings.NewReader(text[:begun]), iotest.ErrReader(io.ErrClosedPipe))))
				err := u.Write(t.Context(), s, int64(begun), strings.NewReader(text[begun:]+trailer))
				_, missing := s.Stat(t.Context(), u.Path)
				assert.Equal(t, isWhole, err == nil, "%d %s: %v", begun, trailer, err)
				assert.Equal(t, isWhole, missing == nil)
			}
		}
	})
}

func TestThePartOfAFileThatHasChangedGivesWayToTheNewVersion(t *testing.T) {
	var used int64
	s := &Tree{Dir: t.TempDir(), Take: func(bytes, _ int64) error {
		used += bytes
		return nil
	}}
	first := uploadOf("0123456789")
	first.SHA256 = ""
	other, second := first, first
	other.Path, second.Modified = "other", first.Modified.Add(time.Second)
	for _, u := range []Upload{first, other} {
		require.Error(t, u.Write(t.Context(), s, 0, io.MultiReader(strings.NewReader("0123"), iotest.ErrReader(io.ErrClosedPipe))))
	}
	have, err := second.Received(t.Context(), s)
	require.NoError(t, err)
	assert.Zero(t, have)
	assert.Zero(t, s.Received(first.resume(0)))
	assert.EqualValues(t, 4, s.Received(other.resume(0)))
	assert.EqualValues(t, 4, used)
}
