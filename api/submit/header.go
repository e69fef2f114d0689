package submit

import (
	"net/http"
	"reflect"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
)

// InvalidError says which option has a bad value.
type InvalidError struct {
	Flag, Header string
	Err          error
}

func (e *InvalidError) Error() string { return e.Flag + ": " + e.Err.Error() }

// Parse reads and checks the options of a request. The error is an *InvalidError.
func Parse(header http.Header) (o Options, err error) {
	for _, row := range table() {
		if values := header.Values(row.header); len(values) > 0 {
			if err := row.parse(&o, strings.Join(values, ", ")); err != nil {
				return Options{}, &InvalidError{Flag: row.flag, Header: row.header, Err: err}
			}
		}
	}
	return o, nil
}

// Header returns the headers of the options that are set.
func Header(o Options) http.Header {
	header := http.Header{}
	for _, row := range table() {
		if text := row.format(o); text != "" {
			header.Set(row.header, text)
		}
	}
	return header
}

// Flags returns the arguments of `starling run` for the options that are set.
func Flags(o Options) (arguments []string) {
	for _, row := range table() {
		switch text := row.format(o); {
		case text == "":
		case row.on != "":
			arguments = append(arguments, row.flag)
		default:
			arguments = append(arguments, row.flag, text)
		}
	}
	return arguments
}

// A Description tells a client in another language how to pass an option of a submission on.
type Description struct {
	Member string `json:"member"`
	Header string `json:"header"`
	Flag   string `json:"flag"`
	// On is the header's value for a switch. The value of any other option is the member's, with commas in a list.
	On string `json:"on,omitempty"`
}

// Describe describes all options.
func Describe() (all []Description) {
	for _, row := range table() {
		all = append(all, Description{Member: row.member, Header: row.header, Flag: row.flag, On: row.on})
	}
	return all
}

// Ignored returns the flag of an option that the node of an offer is too old for, or "".
func Ignored(o Options, offer *ivoa.Session) string {
	for _, row := range table() {
		if row.shownBy != nil && row.format(o) != "" && !row.shownBy(o, offer) {
			return row.flag
		}
	}
	return ""
}

// Require calls require with the feature and the flag of each option that is set, and returns its first error.
func Require(o Options, require func(f feature.Feature, flag string) error) error {
	for _, row := range table() {
		if row.format(o) == "" {
			continue
		}
		if err := require(row.feature, row.flag); err != nil {
			return err
		}
	}
	return nil
}

// WithDefaults takes each option that o doesn't set from defaults.
func WithDefaults(o, defaults Options) Options {
	fields := reflect.ValueOf(&o).Elem()
	for i := range fields.NumField() {
		if field := fields.Field(i); field.IsZero() {
			field.Set(reflect.ValueOf(defaults).Field(i))
		}
	}
	return o
}

// OfferWarningsHeader is "none" in the answer to a direct request whose offer set has no warnings. A client that shows
// only those then needn't read the set.
const OfferWarningsHeader = "Starling-Offer-Warnings"

// RepeatedHeader is "yes" in the answer to a direct request whose idempotency key had made the job before.
const RepeatedHeader = "Starling-Repeated"
