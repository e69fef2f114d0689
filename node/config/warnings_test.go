package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWarningsSayWhyResultsCantBeSentToRucio(t *testing.T) {
	complete := func() *Config {
		return &Config{
			Catalogues:      []Catalogue{{Name: "ska", Kind: CatalogueRucio, URL: "https://rucio.example.org/", BringTo: "RAL"}},
			StorageElements: []StorageElement{{Name: "RAL", URL: "https://storm.example.org:443/ska/disk"}},
			DataTokens: []DataToken{
				{URL: "https://rucio.example.org", Write: "openid profile"},
				{URL: "https://storm.example.org/ska", Write: "storage.modify:{path} storage.read:{path}"},
			},
		}
	}
	assert.Empty(t, complete().Warnings())
	open := complete()
	open.DataTokens = nil
	assert.Empty(t, open.Warnings(), "nothing wants tokens")
	for says, edit := range map[string]func(*Config){
		"dataTokens[0].write is missing":              func(c *Config) { c.DataTokens[0].Write = "" },
		"dataTokens[1].write is missing":              func(c *Config) { c.DataTokens[1].Write = "" },
		"storageElements[0].url is missing":           func(c *Config) { c.StorageElements[0].URL = "" },
		"dataTokens has no entry for":                 func(c *Config) { c.StorageElements[0].URL = "https://storm.example.org/skao" },
		"add storage.read:{path} to dataTokens[1].wr": func(c *Config) { c.DataTokens[1].Write = "storage.modify:{path}" },
	} {
		c := complete()
		edit(c)
		if warnings := c.Warnings(); assert.Len(t, warnings, 1, says) {
			assert.Contains(t, warnings[0], says)
		}
	}
}

func TestAStoreThatContainsTheDataDirectoryIsWarnedOf(t *testing.T) {
	c := &Config{Data: "/data/starling", Stores: []Store{
		{Name: "beside", Directory: "/data/star"}, {Name: "all", Directory: "/data/"}, {Name: "bucket"},
	}}
	if warnings := c.Warnings(); assert.Len(t, warnings, 1) {
		assert.Contains(t, warnings[0], "stores[1] (all) contains the data directory /data/starling")
	}
}

func TestAMistypedTimeInADiscountIsWarnedOf(t *testing.T) {
	var c Config
	c.Tariff.Discounts = []Discount{{Amount: `timeOfDay < "6:00" || timeOfDay > "22:00" ? charge : 0.0`}}
	if warnings := c.Warnings(); assert.Len(t, warnings, 1) {
		assert.Contains(t, warnings[0], `tariff.discounts[0].amount: timeOfDay is never "6:00"`)
	}
}

func TestAMistypedTimeInABandIsWarnedOf(t *testing.T) {
	var c Config
	c.Tariff.Models = []Model{{Bands: []Band{{Cost: "1.0"}, {Cost: `timeOfDay < "8:00" ? 1.0 : 2.0`}}}}
	warnings := c.Warnings()
	if assert.Len(t, warnings, 1) {
		assert.Contains(t, warnings[0], `tariff.models[0].bands[1].cost: timeOfDay is never "8:00"`)
	}
}
