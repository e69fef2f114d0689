package credentials

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestALoanCoversThePathsBelowItsOwn(t *testing.T) {
	source := Source{URL: "https://storm.example.org"}
	needs := Merged([]Need{{Source: source, Words: []string{"openid", "storage.read:/ska/a"}}, {Source: source, Words: []string{"openid", "storage.read:/ska/b"}}})
	assert.Equal(t, []Need{{Source: source, Words: []string{"openid", "storage.read:/ska/a", "storage.read:/ska/b"}}}, needs)
	loan := Loan{Tokens: Tokens{sources: []Source{source}, tokens: map[Source]Token{source: {scope: needs[0].Words}}}}
	assert.True(t, loan.Covers(source.URL, false, []string{"openid", "storage.read:/ska/a", "storage.read:/ska/b/deep"}))
	for _, word := range []string{"storage.read:/ska", "storage.read:/ska/ab", "storage.modify:/ska/a", "openid/x"} {
		assert.False(t, loan.Covers(source.URL, false, []string{word}), word)
	}
	assert.False(t, loan.Covers(source.URL, true, nil), "it is not for writing")
	assert.False(t, loan.Covers("https://other.example.org", false, nil))
}
