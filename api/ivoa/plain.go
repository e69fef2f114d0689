package ivoa

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// UTF8 returns a body as UTF-8 without a byte-order mark. Windows saves files in
// UTF-16, and marks those in UTF-8, too; without a mark, UTF-16 is told by the zero
// byte of its first character, which is an ASCII one in every form of ours.
func UTF8(body []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(body, []byte("\xff\xfe")):
		return fromUTF16(body[2:], binary.LittleEndian)
	case bytes.HasPrefix(body, []byte("\xfe\xff")):
		return fromUTF16(body[2:], binary.BigEndian)
	case len(body) > 1 && body[0] != 0 && body[1] == 0:
		return fromUTF16(body, binary.LittleEndian)
	case len(body) > 1 && body[0] == 0 && body[1] != 0:
		return fromUTF16(body, binary.BigEndian)
	}
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	if utf8.Valid(body) {
		return body, nil
	}
	at := 0
	for r, n := utf8.DecodeRune(body); r != utf8.RuneError || n > 1; r, n = utf8.DecodeRune(body[at:]) {
		at += n
	}
	return nil, &SyntaxError{Line: lineOf(body, at), Message: fmt.Sprintf("byte 0x%X is not UTF-8: save the file as UTF-8", body[at])}
}

func fromUTF16(body []byte, order binary.ByteOrder) ([]byte, error) {
	text := make([]byte, 0, len(body)/2+len(body)/8)
	for len(body) > 1 {
		r, units := rune(order.Uint16(body)), 1
		if utf16.IsSurrogate(r) {
			if r = utf8.RuneError; len(body) > 3 {
				r, units = utf16.DecodeRune(rune(order.Uint16(body)), rune(order.Uint16(body[2:]))), 2
			}
			if r == utf8.RuneError {
				return nil, &SyntaxError{Line: lineOf(text, len(text)), Message: "half a character of UTF-16 stands here: save the file as UTF-8"}
			}
		}
		text, body = utf8.AppendRune(text, r), body[2*units:]
	}
	if len(body) > 0 {
		return nil, &SyntaxError{Line: lineOf(text, len(text)), Message: "the file is UTF-16 and ends within a character: save it as UTF-8"}
	}
	return text, nil
}
