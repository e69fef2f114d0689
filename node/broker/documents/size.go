package documents

import (
	"bytes"
	"reflect"
	"time"

	"starling/api/ivoa"
)

// What a document takes beside its texts, in bytes.
const (
	textOverhead = 12 // a member's name and punctuation
	// entryOverhead is far more than a comma, since decoders limit the entries of a document: they take its memory.
	entryOverhead = 140
)

// Size estimates the bytes of a document, or of a part of one, without encoding it.
func Size(document any) int { return sizeOf(reflect.ValueOf(document)) }

func sizeOf(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.String:
		return textSize(v.String())
	case reflect.Pointer, reflect.Interface:
		return sizeOf(v.Elem())
	case reflect.Slice:
		if v.Type() == reflect.TypeFor[ivoa.Raw]() {
			return v.Len() + entryOverhead*bytes.Count(v.Bytes(), []byte{','})
		}
		for i := range v.Len() {
			size += entryOverhead + sizeOf(v.Index(i))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			size += entryOverhead + sizeOf(key) + sizeOf(value)
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[ivoa.Time]() {
			return textOverhead + len(time.RFC3339)
		}
		if location, is := reflect.TypeAssert[ivoa.Location](v); is {
			return textSize(location.Unredacted())
		}
		for i := range v.NumField() {
			size += sizeOf(v.Field(i))
		}
	}
	return size
}

func textSize(text string) int {
	if text == "" {
		return 0
	}
	size := textOverhead + len(text)
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == '"' || c == '\\' {
			size += len(`u0000`)
		}
	}
	return size
}
