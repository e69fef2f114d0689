package cache

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// On disk a file is called by its key,
//
//	DIR/<key>.part  while it comes
//	DIR/<key>.json  what is known of it
//	DIR/<key>       whole
//
// and gets the last name last.

// note is what is known of a file beside its content.
type note struct {
	Version string `json:"version,omitempty"`
	Tag     string `json:"tag"`
	Bytes   int64  `json:"bytes"`
}

func (c *Cache) path(name string) string { return filepath.Join(c.Dir, name) }

// pathOf is where a file is now.
func (c *Cache) pathOf(e *entry) string {
	if e.whole {
		return c.path(e.key)
	}
	return c.path(e.key + ".part")
}

// begin makes room for a file that is to come.
func (c *Cache) begin(key string, w Want, as Reader) (*entry, error) {
	e := newEntry(c, key, w.Bytes)
	e.as = as
	var err error
	if e.data, err = os.OpenFile(c.path(key+".part"), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600); err != nil {
		return nil, err
	}
	c.entries[key] = e
	c.used += e.bytes
	return e, nil
}

// keep gives a file that is whole its name.
func (c *Cache) keep(e *entry) error {
	text, err := json.Marshal(note{e.version, e.tag, e.bytes})
	if err != nil {
		return err
	}
	if err := errors.Join(e.data.Sync(), os.WriteFile(c.path(e.key+".json"), text, 0o600)); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	err = os.Rename(c.path(e.key+".part"), c.path(e.key))
	e.whole = err == nil
	return err
}

// ours are the names of the cache's files. Others may use its directory, too.
var ours = regexp.MustCompile(`^[0-9a-f]{64}(\.part|\.json)?$`)

// recall finds the files that are whole, and removes what else the cache has left.
func (c *Cache) recall() error {
	files, err := os.ReadDir(c.Dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, file := range files {
		key, _, other := strings.Cut(file.Name(), ".")
		if !file.Type().IsRegular() || !ours.MatchString(file.Name()) {
			continue
		}
		if other {
			if _, err := os.Stat(c.path(key)); err == nil && strings.HasSuffix(file.Name(), ".json") {
				continue
			}
			errs = append(errs, os.Remove(c.path(file.Name())))
			continue
		}
		info, err := file.Info()
		text, unread := os.ReadFile(c.path(key + ".json"))
		var n note
		if errors.Join(err, unread) != nil || json.Unmarshal(text, &n) != nil || info.Size() != n.Bytes {
			errs = append(errs, os.Remove(c.path(key)))
			continue
		}
		e := newEntry(c, key, n.Bytes)
		e.version, e.tag, e.whole, e.epoch, e.used = n.Version, n.Tag, true, 1, info.ModTime()
		c.entries[key] = e
		c.used += e.bytes
	}
	return errors.Join(errs...)
}

// canTake reports whether there is room for so many bytes, or will be once others are gone.
func (c *Cache) canTake(bytes int64) bool {
	idle := int64(0)
	for _, e := range c.entries {
		if e.idle() {
			idle += e.bytes
		}
	}
	return c.used-idle+bytes <= c.Space && c.spares(bytes-idle)
}

// spares reports whether the disk has enough left beside so many bytes more.
func (c *Cache) spares(bytes int64) bool {
	if c.Free == nil {
		return true
	}
	free, err := c.Free()
	return err == nil && int64(min(free, 1<<62)) >= int64(c.Reserve)+bytes
}

// idle reports whether nobody would miss a file just now.
func (e *entry) idle() bool { return e.readers == 0 && e.whole }

// makeRoom removes what was read longest ago until so many bytes more have room.
func (c *Cache) makeRoom(bytes int64) error {
	for c.used+bytes > c.Space || !c.spares(bytes) {
		var oldest *entry
		for _, e := range c.entries {
			if e.idle() && (oldest == nil || e.used.Before(oldest.used)) {
				oldest = e
			}
		}
		if oldest == nil {
			return ErrFull
		}
		c.drop(oldest)
	}
	return nil
}

// leave ends the reading of a file.
func (c *Cache) leave(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.readers--
	e.used, e.left = c.Now(), c.Now()
	if c.entries[e.key] == e && e.whole {
		_ = os.Chtimes(c.path(e.key), time.Time{}, e.used) // else it goes earlier after a restart
	}
}

// forget drops a file that has changed. Who reads it goes on with what is open.
func (c *Cache) forget(e *entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[e.key] == e && (e.whole || e.err != nil) {
		c.drop(e)
	}
}

// drop forgets a file, and removes it.
func (c *Cache) drop(e *entry) {
	if c.entries[e.key] == e {
		delete(c.entries, e.key)
		c.discard(e)
	}
}

// discard gives back the room of a file.
func (c *Cache) discard(e *entry) {
	if e.gone {
		return
	}
	e.gone = true
	c.used -= e.bytes
	for _, name := range []string{e.key, e.key + ".json", e.key + ".part"} {
		_ = os.Remove(c.path(name)) // most aren't there; what stays is removed at the next start
	}
}
