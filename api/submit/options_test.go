package submit

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/scheduling"
)

func TestEveryOptionHasARow(t *testing.T) {
	assert.Len(t, table(), reflect.TypeFor[Options]().NumField())
	for _, row := range table() {
		assert.NotZero(t, row.feature, "%s names no feature", row.flag)
	}
}

func TestTheReleasedHeadersAreReadAndWritten(t *testing.T) {
	header := http.Header{
		"Starling-Placement": {"cheapest"}, "Starling-Site": {"a,b"}, "Starling-Priority": {"low"}, "Starling-Restart": {"no"}, "Starling-Share": {"proposal"},
	}
	want := Options{Placement: "cheapest", Sites: []identity.NodeName{"a", "b"}, Priority: scheduling.Low, NoRestart: true, Shared: true}
	assert.Equal(t, header, Header(want))
	assert.Empty(t, Header(Options{}))

	header["Starling-Site"] = []string{"a", "b"} // as released nodes send them
	got, err := Parse(header)
	require.NoError(t, err)
	assert.Equal(t, want, got)
}

func TestABadValueNamesItsHeader(t *testing.T) {
	for name, value := range map[string]string{
		PlacementHeader: strings.Repeat("x", 1000), SiteHeader: "a,,b", PriorityHeader: "high", RestartHeader: "never", ShareHeader: "all",
	} {
		_, err := Parse(http.Header{name: {value}})
		var invalid *InvalidError
		require.ErrorAs(t, err, &invalid)
		assert.Equal(t, name, invalid.Header)
	}
}

func TestAnOfferMustConfirmOnlyTheOptionsThatAreSet(t *testing.T) {
	offer := &ivoa.Session{NoRestart: true}
	assert.Empty(t, Ignored(Options{NoRestart: true, Placement: "cheapest"}, offer))
	assert.Equal(t, "--share", Ignored(Options{NoRestart: true, Shared: true}, offer))
}

func TestAnOptionThatIsSetWinsOverItsDefault(t *testing.T) {
	got := WithDefaults(Options{Priority: scheduling.Low}, Options{Priority: scheduling.Urgent, NoRestart: true})
	assert.Equal(t, Options{Priority: scheduling.Low, NoRestart: true}, got)
}

func TestEveryOptionIsDescribed(t *testing.T) {
	var members, described []string
	for field := range reflect.TypeFor[Options]().Fields() {
		member, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		members = append(members, member)
	}
	for _, d := range Describe() {
		described = append(described, d.Member)
	}
	assert.ElementsMatch(t, members, described)
	assert.Equal(t, []string{"--site", "a,b", "--no-restart", "--retries", "2"}, Flags(Options{Sites: []identity.NodeName{"a", "b"}, NoRestart: true, Retries: 2}))
}
