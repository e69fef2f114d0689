package request

import (
	"strings"

	"starling/api/ivoa"
)

// CheckLocation says what is wrong with the location of an input, or with its options.
func CheckLocation(location ivoa.Location) error {
	if _, err := CheckURL(location.Unredacted()); err != nil {
		return err
	}
	if location.IsHeld() && location.Err() != nil {
		return location.Err()
	}
	return location.OptionsErr()
}

// location is CheckLocation for a request: it objects to each fault, and notes the scheme.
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
