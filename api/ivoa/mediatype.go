package ivoa

// Media is one of the three forms that documents take.
type Media uint8

const (
	JSON Media = iota // the default
	YAML
	XML
)

// String returns the media type that answers are labelled with.
func (m Media) String() string {
	switch m {
	case YAML:
		return "application/yaml"
	case XML:
		return "application/xml"
	default:
		return "application/json"
	}
}
