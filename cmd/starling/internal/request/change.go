package request

import (
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/when"
)

// Change reads only the sizes and the run time of a wish. Tell hears what was rounded.
func (w Wish) Change(tell func(string)) (c wire.Change, err error) {
	b := &builder{tell: tell}
	read := func(flag string, u unit, text string) *ivoa.Range {
		r, err := u.readRange(text, b.told(flag))
		b.wrong(flag, err)
		return r
	}
	c.Cores, c.Memory, c.Storage = read("--cores", cores, w.Cores), read("--memory", gibibytes, w.Memory), read("--storage", gibibytes, w.Storage)
	if w.For != "" {
		d, err := when.Duration(w.For)
		b.wrong("--for", err)
		c.Duration = ivoa.FormatDuration(d)
	}
	return c, b.err
}
