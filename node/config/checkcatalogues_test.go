package config

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhatIsWrongWithACatalogueIsSaid(t *testing.T) {
	c := Default(false)
	c.StorageElements = []StorageElement{{Name: "UKSRC_RAL", Bandwidth: 1e9}}
	said := func(it ...Catalogue) string {
		c.Catalogues = it
		var bad Problems
		checker{bad: &bad}.catalogues(&c)
		return fmt.Sprint(bad.Err())
	}
	good := Catalogue{Name: "ska", Kind: CatalogueRucio, URL: "https://rucio.example.org", BringTo: "UKSRC_RAL"}
	assert.Equal(t, "<nil>", said(good, Catalogue{Name: "web", Kind: CatalogueWeb}, Catalogue{
		Name: "dm", Kind: CatalogueSRCNet, URL: "https://dm.example.org/api/v1", BringTo: "UKSRC_RAL",
		Area: "0f6c3a52-2b1e-4a5e-9d0f-3c1f9d0e7a11", Staged: "https://data.example.org/{session}/{namespace}/{name}",
	}))
	for want, edit := range map[string]func(*Catalogue){
		`"ska data" is no name`:            func(c *Catalogue) { c.Name = "ska data" },
		`"wms" is none of rucio`:           func(c *Catalogue) { c.Kind = "wms" },
		`"http://x" is not the URL`:        func(c *Catalogue) { c.URL = "http://x" },
		`"JPSRC" is not among`:             func(c *Catalogue) { c.BringTo = "JPSRC" },
		"only rucio and srcnet bring data": func(c *Catalogue) { c.Kind = CatalogueDataLink },
		"they are for srcnet":              func(c *Catalogue) { c.Area = "x" },
		"they are for s3":                  func(c *Catalogue) { c.Region = "x" },
		"goes with accessKey":              func(c *Catalogue) { c.SecretFile = "x" },
		"web asks the servers of the data": func(c *Catalogue) { c.Kind = CatalogueWeb },
		`"link" is none of copy`:           func(c *Catalogue) { c.Kind, c.Approach = CatalogueSRCNet, "link" },
		`"ral" is no UUID`:                 func(c *Catalogue) { c.Kind, c.Area = CatalogueSRCNet, "ral" },
		"bringTo needs it":                 func(c *Catalogue) { c.Kind = CatalogueSRCNet },
		`"/data/{name}" is no URL`:         func(c *Catalogue) { c.Kind, c.Staged = CatalogueSRCNet, "/data/{name}" },
		`"https://d.org/all" is no URL`:    func(c *Catalogue) { c.Kind, c.Staged = CatalogueSRCNet, "https://d.org/all" },
	} {
		it := good
		edit(&it)
		assert.Contains(t, said(it), want)
	}
	assert.Contains(t, said(good, good), "is that of catalogues[0] too")
}
