package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/node/config/unit"
)

// ParseScalar reads text as a value of a type and holds it to its bounds.
func ParseScalar(text string, t reflect.Type, b Bounds) (reflect.Value, error) {
	if b.unit != "" {
		var err error
		if text, err = unit.InGiB(text); err != nil {
			return reflect.Value{}, err
		}
	}
	if i := slices.IndexFunc(b.OneOf, func(name string) bool { return strings.EqualFold(name, text) }); i >= 0 {
		text = b.OneOf[i]
	}
	value, err := parseText(text, t)
	if err != nil {
		return value, err
	}
	return value, b.check(text, value)
}

func parseText(text string, t reflect.Type) (reflect.Value, error) {
	switch t {
	case reflect.TypeFor[time.Duration]():
		return valueOf(parseDuration(text))
	case reflect.TypeFor[unit.Size]():
		return valueOf(unit.ParseSize(text))
	case reflect.TypeFor[unit.Bandwidth]():
		return valueOf(unit.ParseBandwidth(text))
	case reflect.TypeFor[unit.Decimal]():
		return valueOf(unit.ParseDecimal(text))
	case reflect.TypeFor[unit.Clock]():
		return valueOf(unit.ParseClock(text))
	case reflect.TypeFor[unit.GroupPattern]():
		return valueOf(unit.ParseGroupPattern(text))
	case reflect.TypeFor[unit.Moment]():
		return valueOf(unit.ParseMoment(text))
	}
	value := reflect.New(t).Elem()
	switch t.Kind() {
	case reflect.String:
		value.SetString(text)
	case reflect.Bool:
		yes, no := strings.EqualFold(text, "true"), strings.EqualFold(text, "false")
		if !yes && !no {
			return value, fmt.Errorf("%q is neither true nor false", text)
		}
		value.SetBool(yes)
	case reflect.Int, reflect.Int64:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return value, fmt.Errorf("%q is not a whole number", text)
		}
		value.SetInt(n)
	case reflect.Float64:
		f, err := strconv.ParseFloat(text, 64)
		if err != nil || f != f {
			return value, fmt.Errorf("%q is not a number", text)
		}
		value.SetFloat(f)
	default:
		return value, fmt.Errorf("can only be set in the configuration file")
	}
	return value, nil
}

func valueOf[T any](v T, err error) (reflect.Value, error) { return reflect.ValueOf(v), err }

// check holds a value to its bounds. Bounds are written like values.
func (b Bounds) check(text string, value reflect.Value) error {
	if len(b.OneOf) > 0 {
		return b.checkName(text)
	}
	if b.Min == "" && b.Max == "" {
		return nil
	}
	least, err := parseText(b.Min, value.Type())
	if err != nil {
		return fmt.Errorf("bound: %w", err)
	}
	most, err := parseText(b.Max, value.Type())
	if err != nil {
		return fmt.Errorf("bound: %w", err)
	}
	if compare(value, least) < 0 || compare(value, most) > 0 {
		return fmt.Errorf("%s is out of bounds; it must be from %s to %s", text, b.Min, b.Max)
	}
	return nil
}

func (b Bounds) checkName(text string) error {
	if slices.Contains(b.OneOf, text) {
		return nil
	}
	return fmt.Errorf("%q is unknown; it must be %s", text, Alternatives(b.OneOf))
}

func compare(a, b reflect.Value) int {
	if a.CanFloat() {
		return cmp.Compare(a.Float(), b.Float())
	}
	return cmp.Compare(a.Int(), b.Int())
}

// Alternatives lists names as a sentence does: "text or json".
func Alternatives(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

func parseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil { // 0 needs no unit
		return d, nil
	}
	if isNumber(text) {
		return 0, fmt.Errorf("%q has no unit; write %ss for seconds, or use m, h and d", text, text)
	}
	return unit.ParseDuration(text)
}

func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}
