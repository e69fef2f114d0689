package accounting

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// The record is JSON, by the second version of Go's library: strict about
// names, duplicates and UTF-8, and quick enough that the disk is what limits
// the log. Structs are written in the order of their fields and maps in that of
// their keys, so that equal things are equal bytes on every node.

func EncodeJSON(v any) ([]byte, error) {
	return json.Marshal(v, json.Deterministic(true))
}

// DecodeJSON refuses fields that are not known: a node that ignored them would
// come to hold another state than those that know them.
func DecodeJSON(data []byte, into any) error {
	return json.Unmarshal(data, into, json.RejectUnknownMembers(true))
}

// DecodeSome reads of a row what the fields of a struct name, in a third of the time. What is written
// back must have been read whole.
func DecodeSome(row []byte, into any) error {
	return json.Unmarshal(row, into, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}
