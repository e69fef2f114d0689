package transfer

import (
	"net/url"
	"strconv"
	"strings"
	"time"
)

// signatureOver reports whether the signature of a URL (AWS, version 4) has ended: then its server
// refuses it, and the node has to sign another.
func signatureOver(location string, now time.Time) bool {
	u, err := url.Parse(location)
	if err != nil {
		return false
	}
	said := map[string]string{}
	for name, values := range u.Query() {
		said[strings.ToLower(name)] = values[0]
	}
	signed, err := time.Parse("20060102T150405Z", said["x-amz-date"])
	seconds, wrong := strconv.ParseInt(said["x-amz-expires"], 10, 32)
	return err == nil && wrong == nil && !now.Before(signed.Add(time.Duration(seconds)*time.Second))
}
