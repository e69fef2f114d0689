package ivoa

import (
	"errors"
	"math"
	"reflect"
	"strconv"
)

// scalar sets a text, number, truth value or instant.
func (b *binder) scalar(s *Shape, n *Node, v reflect.Value) error {
	switch s.Form {
	case TextForm:
		return b.text(n, v)
	case BoolForm:
		if n.Form != BoolForm {
			return b.want(BoolForm, n)
		}
		v.SetBool(n.Text[0]|0x20 == 't') // YAML admits True and TRUE
		return nil
	case IntForm:
		return b.integer(s, n, v)
	case FloatForm:
		return b.float(n, v)
	default:
		return b.instant(n, v)
	}
}

// text takes numbers and truth values as they were written: clients write
// command: [60, 0] and VERSION: 1.10.
func (b *binder) text(n *Node, v reflect.Value) error {
	switch n.Form {
	case TextForm, NumberForm, BoolForm:
		setText(v, n.Text)
		return nil
	}
	return b.want(TextForm, n)
}

// integer takes whole numbers in any notation, 2.0 and 1e3 too, as long as they
// fit.
func (b *binder) integer(s *Shape, n *Node, v reflect.Value) error {
	if n.Form != NumberForm {
		return b.want(IntForm, n)
	}
	i, err := strconv.ParseInt(n.Number, 10, s.Bits)
	if errors.Is(err, strconv.ErrSyntax) {
		i, err = exactInteger(n.Number, s.Bits)
	}
	switch {
	case errors.Is(err, strconv.ErrRange):
		return b.fail(n, Clip(n.Text)+" is too large or too small for a whole number of "+strconv.Itoa(s.Bits)+" bits")
	case err != nil:
		return b.want(IntForm, n)
	}
	v.SetInt(i)
	return nil
}

// exactInteger reads a number with a fraction or an exponent. Beyond 2⁵³ such a
// number isn't exact, and refused.
func exactInteger(text string, bits int) (int64, error) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, err
	}
	if f != math.Trunc(f) {
		return 0, strconv.ErrSyntax
	}
	if math.Abs(f) >= math.Ldexp(1, min(53, bits-1)) {
		return 0, strconv.ErrRange
	}
	return int64(f), nil
}

func (b *binder) float(n *Node, v reflect.Value) error {
	if n.Form != NumberForm {
		return b.want(FloatForm, n)
	}
	f, err := strconv.ParseFloat(n.Number, 64)
	if err != nil || math.IsInf(f, 0) {
		return b.fail(n, Clip(n.Text)+" is too large for a number")
	}
	v.SetFloat(f)
	return nil
}

func (b *binder) instant(n *Node, v reflect.Value) error {
	if n.Form != TextForm {
		return b.want(TimeForm, n)
	}
	t, err := parseTime(n.Text)
	if err != nil {
		return b.fail(n, err.Error())
	}
	*v.Addr().Interface().(*Time) = t
	return nil
}
