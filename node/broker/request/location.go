package request

import (
	"strings"

	"starling/api/ivoa"
)

// location checks the place of simple data, and what is said of them there.
func (j *judge) location(path, location string) {
	if location == "" {
		j.object(ivoa.MessageMissingRequiredValue, "{path} is missing", "path", path)
		return
	}
	u, err := CheckURL(location)
	if err != nil {
		j.wrong(path, err)
		return
	}
	j.Schemes = AddOnce(j.Schemes, strings.ToLower(u.Scheme))
	if _, stored, unread := ivoa.ParseStored(location); stored {
		err = unread
	} else {
		_, _, err = ivoa.ParseSent(location)
	}
	j.wrong(path, err)
	_, err = ivoa.ParseContent(location)
	j.wrong(path, err)
}
