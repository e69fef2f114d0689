package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Warnings lists what won't work with a configuration that is valid. They don't keep a node from starting:
// a site may well recall data from Rucio, and send it no results.
func (c *Config) Warnings() (all []string) {
	for i, it := range c.Catalogues {
		if it.Kind == CatalogueRucio && it.BringTo != "" {
			for _, w := range c.rucioWarnings(it) {
				all = append(all, fmt.Sprintf("catalogues[%d] (%s): %s", i, it.Name, w))
			}
		}
	}
	for i, m := range c.Tariff.Models {
		for j, band := range m.Bands {
			for _, mistake := range mistypedTimes(band.Cost) {
				all = append(all, fmt.Sprintf("tariff.models[%d].bands[%d].cost: %s", i, j, mistake))
			}
		}
	}
	for i, d := range c.Tariff.Discounts {
		for _, mistake := range mistypedTimes(d.Amount) {
			all = append(all, fmt.Sprintf("tariff.discounts[%d].amount: %s", i, mistake))
		}
	}
	data, _ := filepath.Abs(c.Data)
	for i, s := range c.Stores {
		if s.Contains(data) {
			all = append(all, fmt.Sprintf("stores[%d] (%s) contains the data directory %s, with the node's keys and all users' files, "+
				"so nobody can use the store; move the data directory out of the store", i, s.Name, data))
		}
	}
	return all
}

// Contains reports whether a directory, given by its absolute path, can be reached through the store. It compares
// the directories themselves if they exist, since links give them other names.
func (s Store) Contains(dir string) bool {
	if s.Directory == "" || dir == "" || s.AsUser { // no login may enter the node's directories
		return false
	}
	top, topErr := os.Stat(s.Directory)
	at, err := filepath.EvalSymlinks(dir)
	if topErr != nil || err != nil {
		return holds(s.Directory, dir)
	}
	for ; ; at = filepath.Dir(at) {
		if info, err := os.Stat(at); err == nil && os.SameFile(top, info) {
			return true
		}
		if at == filepath.Dir(at) {
			return false
		}
	}
}

// rucioWarnings says what a Rucio that wants tokens, and its storage element, lack.
func (c *Config) rucioWarnings(it Catalogue) (all []string) {
	service := c.dataTokenFor(it.URL)
	element := slices.IndexFunc(c.StorageElements, func(e StorageElement) bool { return e.Name == it.BringTo })
	if service < 0 || element < 0 {
		return nil
	}
	warn := func(format string, values ...any) { all = append(all, fmt.Sprintf(format, values...)) }
	if c.DataTokens[service].Write == "" {
		warn("results can't be registered: dataTokens[%d].write is missing; for Rucio it is the same as scope", service)
	}
	at := c.StorageElements[element].URL
	if at == "" {
		warn("no token can be got to send results to %s, or to read data that are brought there: storageElements[%d].url is missing; it is the element's prefix in Rucio, as an https URL", it.BringTo, element)
		return all
	}
	switch storage := c.dataTokenFor(at); {
	case storage < 0:
		warn("results can't be sent to %s: dataTokens has no entry for %s", it.BringTo, at)
	case c.DataTokens[storage].Write == "":
		warn("results can't be sent to %s: dataTokens[%d].write is missing, such as storage.modify:{path} storage.read:{path}", it.BringTo, storage)
	case strings.Contains(c.DataTokens[storage].Write, "storage.") && !strings.Contains(c.DataTokens[storage].Write, "storage.read:"):
		warn("XRootD neither tells the checksum of a result nor deletes a refused one unless the token can read: add storage.read:{path} to dataTokens[%d].write", storage)
	}
	return all
}

// dataTokenFor is the index of the entry with the longest URL that another lies below; -1: there is none.
func (c *Config) dataTokenFor(location string) int {
	plain := func(url string) string {
		return strings.Replace(strings.ToLower(strings.TrimRight(url, "/"))+"/", ":443/", "/", 1)
	}
	best := -1
	for i, d := range c.DataTokens {
		if strings.HasPrefix(plain(location), plain(d.URL)) && (best < 0 || len(d.URL) > len(c.DataTokens[best].URL)) {
			best = i
		}
	}
	return best
}
