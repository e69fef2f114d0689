package tes

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"math"
	"strconv"
)

// Clients of this standard write numbers as text and text as numbers.

// Whole is a whole number; in text, too.
type Whole int64

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (w *Whole) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	text, err := scalar(in)
	if err != nil || text == "" {
		return err
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n != math.Trunc(n) || math.Abs(n) > 1<<31 {
		return errors.New("want a whole number")
	}
	*w = Whole(n)
	return nil
}

// Number is any number; in text, too.
type Number float64

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (f *Number) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	text, err := scalar(in)
	if err != nil || text == "" {
		return err
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return errors.New("want a number")
	}
	*f = Number(n)
	return nil
}

// Texts are texts by their names; numbers and truth values are taken as they are written.
type Texts map[string]string

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (t *Texts) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	var all map[string]plainText
	if err := json.UnmarshalDecode(in, &all); err != nil || len(all) == 0 {
		return err
	}
	*t = make(Texts, len(all))
	for name, text := range all {
		(*t)[name] = string(text)
	}
	return nil
}

type plainText string

func (t *plainText) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	text, err := scalar(in)
	*t = plainText(text)
	return err
}

// scalar reads a text, a number or a truth value as text; null is "".
func scalar(in *jsontext.Decoder) (string, error) {
	switch in.PeekKind() {
	case '{', '[':
		return "", errors.Join(errors.New("want a text or a number"), in.SkipValue())
	case 'n':
		return "", in.SkipValue()
	}
	token, err := in.ReadToken()
	if err != nil {
		return "", err
	}
	return token.String(), nil
}
