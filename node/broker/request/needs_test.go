package request

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

func requestReading(locations ...string) *ivoa.ExecutionRequest {
	req := new(ivoa.ExecutionRequest)
	for _, location := range locations {
		req.Data = append(req.Data, &ivoa.SimpleDataResource{Location: ivoa.ParseLocation(location)})
	}
	return req
}

func TestAJobNeedsTheResultsThatItsDataName(t *testing.T) {
	const text = "01a298a5-396d-7000-8000-000000000001"
	job, err := identity.ParseUUID(text)
	require.NoError(t, err)
	for _, form := range []string{
		"session:ID", "session:ID_3/a", "session:ID#name=b", "workdir:ID", "workdir:ID_{index}",
		"starling://a/sessions/ID/x", "starling://a/sessions/ID..4.layer/",
	} {
		needs := NeedsOf(requestReading(strings.Replace(form, "ID", text, 1)))
		assert.Equal(t, []identity.UUID{job}, needs.Reads, form)
		assert.Empty(t, needs.Places, form)
	}
	mentions := requestReading("https://example.org/?from=session:" + text)
	mentions.Executable = &ivoa.Process{Command: []string{"echo", "session:" + text}}
	assert.True(t, NeedsOf(mentions).IsZero())
}

// However many files a job reads, its references are small, cover all of them, and none in another store.
func TestManyPlacesAreSummarisedWithoutLosingOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		paths := rapid.SliceOfN(rapid.StringMatching(`([ab é]{1,3}/){0,3}[ab%]{1,40}/?`), 1, 300).Draw(t, "paths")
		var locations []string
		for _, path := range paths {
			locations = append(locations, ivoa.Stored{Node: "a", Store: "home", Path: path}.Location().Unredacted())
		}
		places := NeedsOf(requestReading(locations...)).Places
		isNeeded := func(location string) bool {
			return slices.ContainsFunc(places, func(p store.Place) bool { return p.IsLostWith(location) })
		}
		for _, location := range locations {
			require.True(t, isNeeded(location), location)
		}
		require.False(t, isNeeded("starling://a/homes/a"))
		size := 0
		for _, p := range places {
			size += len(p.Location)
			require.Equal(t, "home", p.At().Store)
		}
		require.LessOrEqual(t, size, maxPlaceBytes)
	})
}
