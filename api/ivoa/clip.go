package ivoa

import "starling/federation/text"

// Clip shortens a value that goes into a message.
func Clip(value string) string { return text.Clip(value, 64) }
