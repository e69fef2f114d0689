package request

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/store"
)

func TestPromise8OnlyAPlainPathBelowAnElementLiesInItsDirectory(t *testing.T) {
	d := Directories{
		Node: identity.NodeName("here").Tag(),
		Elements: []config.StorageElement{
			{URL: "https://se.example.org/ska", Directory: "/se"},
			{URL: "https://se.example.org/ska/staged/", Directory: "/staged"},
			{URL: "https://se.example.org/remote"},
		},
		Stores: []config.Store{{Name: "survey", Directory: "/survey", InPlace: true}, {Name: "copied", Directory: "/copied"}},
	}
	for location, want := range map[string]*despatch.InPlace{
		"https://se.example.org/ska/a/b%20c":      {Root: "/se", Path: "a/b c"},
		"https://SE.example.org:443//ska/a":       {Root: "/se", Path: "a"},
		"https://se.example.org/ska/staged/a":     {Root: "/staged", Path: "a"},
		"starling://here/survey/obs.ms/":          {Root: "/survey", Path: "obs.ms"},
		"https://se.example.org/ska/a/../../b":    nil,
		"https://se.example.org/ska/a/%2e%2e/b":   nil,
		"https://se.example.org/ska/a%2Fb":        nil,
		"https://se.example.org/ska/a?POS=CIRCLE": nil,
		"https://se.example.org/skatepark/a":      nil,
		"https://se.example.org:8443/ska/a":       nil,
		"http://se.example.org/ska/a":             nil,
		"https://se.example.org/remote/a":         nil,
		"starling://there/survey/a":               nil,
		"starling://here/copied/a":                nil,
		"":                                        nil,
	} {
		assert.Equal(t, want, d.Find(ivoa.ParseLocation(location)), location)
	}
}

func TestPromise8AReplicaInAStoreIsNotMounted(t *testing.T) {
	at := ivoa.ParseLocation("starling://here/survey/private")
	in := Inputs{
		session:     &store.Session{},
		directories: Directories{Node: identity.NodeName("here").Tag(), Stores: []config.Store{{Name: "survey", Directory: "/survey", InPlace: true}}},
		stages:      map[string]*despatch.Stage{"stage": {Here: true}},
	}
	staging := store.Staging{Location: at, InPlace: []int{0}}
	assert.NotNil(t, in.single("stage", &ivoa.SimpleDataResource{Location: at}, staging).InPlace)
	assert.Nil(t, in.single("stage", &ivoa.SkaoDataResource{}, staging).InPlace, "nobody has checked the user's access to it")
}
