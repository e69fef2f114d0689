package request

import (
	"strings"

	"starling/api/ivoa"
)

// location checks the location of an input, and its options.
func (j *judge) location(path string, location ivoa.Location) {
	if location.IsZero() {
		j.object(ivoa.MessageMissingRequiredValue, "{path} is missing", "path", path)
		return
	}
	u, err := CheckURL(location.Unredacted())
	if err != nil {
		j.wrong(path, err)
		return
	}
	j.Schemes = AddOnce(j.Schemes, strings.ToLower(u.Scheme))
	if location.IsHeld() {
		j.wrong(path, location.Err())
	}
	j.wrong(path, location.OptionsErr())
}
