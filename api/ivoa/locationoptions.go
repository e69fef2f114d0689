package ivoa

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// locationOptions follow a location's #, since the schema has no other place for them. Their names may be in any case.
//
//	sha256=…  a checksum, also of another algorithm
//	size=…    the size in bytes, which the file must have
//	name=…    the name of the file in the job
//	about=…   the size that a node has measured, for estimates only
//	existed   a node's mark on a mounted directory that was there at the submission, and must not be made anew
//
// As part of the request, they reach runs, reruns and other sites. A node ignores an option that it doesn't know.
type locationOptions struct {
	checksums    [len(checksumAlgorithms)]string
	name         string
	bytes, about int64
	existed      bool
	invalid      string
}

const existedMark = "existed"

// OptionsErr says what is wrong with the options. The other options and the address are good all the same.
func (l Location) OptionsErr() error { return errorOf(l.options.invalid) }

// HasOptions reports whether the location has a #.
func (l Location) HasOptions() bool { return strings.Contains(l.text, "#") }

// Name is the option name: what the file is called in the job. Without it, the file is called as the location ends.
func (l Location) Name() string { return l.options.name }

// Bytes is the option size; 0: not given.
func (l Location) Bytes() int64 { return l.options.bytes }

// About is the size that a node has measured; 0: none has.
func (l Location) About() int64 { return l.options.about }

// Existed reports whether the directory was there when its job was submitted.
func (l Location) Existed() bool { return l.options.existed }

// Checksums returns a new map by algorithm, as NewChecksum writes both; nil if there are none.
func (l Location) Checksums() (all map[string]string) {
	for i, value := range l.options.checksums {
		if value == "" {
			continue
		}
		if all == nil {
			all = map[string]string{}
		}
		all[checksumAlgorithms[i]] = value
	}
	return all
}

// WithName sets the name of the file in the job.
func (l Location) WithName(name string) Location { return l.with("name=" + escapeOption(name)) }

// WithBytes sets the size that the file must have.
func (l Location) WithBytes(bytes int64) Location {
	return l.with("size=" + strconv.FormatInt(bytes, 10))
}

// WithSHA256 sets that checksum. It comes first, so that a measured size stays last.
func (l Location) WithSHA256(sum string) Location {
	address, fragment, _ := strings.Cut(l.text, "#")
	return ParseLocation(strings.TrimSuffix(address+"#sha256="+sum+"&"+fragment, "&"))
}

// WithoutAbout undoes WithAbout. A size that other options follow is the user's own, and stays.
func (l Location) WithoutAbout() Location {
	option := "about=" + strconv.FormatInt(l.About(), 10)
	if l.About() == 0 || !strings.HasSuffix(l.text, "#"+option) && !strings.HasSuffix(l.text, "&"+option) {
		return l
	}
	return ParseLocation(l.text[:len(l.text)-len(option)-1])
}

// WithAbout notes a measured size.
func (l Location) WithAbout(bytes int64) Location {
	return l.with("about=" + strconv.FormatInt(bytes, 10))
}

// WithExisted sets the mark, or removes it.
func (l Location) WithExisted(existed bool) Location {
	switch {
	case existed == l.Existed():
		return l
	case existed:
		return l.with(existedMark)
	}
	address, fragment, _ := strings.Cut(l.text, "#")
	others := slices.DeleteFunc(strings.Split(fragment, "&"), func(option string) bool { return option == existedMark })
	return ParseLocation(strings.TrimSuffix(address+"#"+strings.Join(others, "&"), "#"))
}

// WithOptionsOf replaces the options by those of another location.
func (l Location) WithOptionsOf(other Location) Location {
	return ParseLocation(l.Address().text + SplitURL(other.text).Fragment)
}

func (l Location) with(option string) Location {
	if l.HasOptions() {
		return ParseLocation(l.text + "&" + option)
	}
	return ParseLocation(l.text + "#" + option)
}

func escapeOption(value string) string { return strings.ReplaceAll(url.PathEscape(value), "&", "%26") }

func parseOptions(fragment string) (o locationOptions) {
	if fragment == "" {
		return o
	}
	var wrong []error
	for part := range strings.SplitSeq(fragment, "&") {
		wrong = append(wrong, o.read(part))
	}
	if err := errors.Join(wrong...); err != nil {
		o.invalid = err.Error()
	}
	return o
}

func (o *locationOptions) read(part string) error {
	name, value := part, ""
	if i := strings.IndexAny(part, "=:"); i >= 0 {
		name, value = part[:i], part[i+1:]
	}
	switch {
	case part == existedMark:
		o.existed = true
		return nil
	case strings.EqualFold(name, "size"):
		return o.readSize(value)
	case strings.EqualFold(name, "about"):
		about, _ := strconv.ParseInt(value, 10, 64) // anything else is an anchor within the file
		o.about = max(about, 0)
		return nil
	case strings.EqualFold(name, "name"):
		return o.readNameAndMore(value)
	case isAlgorithm(name), isHexadecimal(name, 32), isHexadecimal(value, 8):
		return o.addChecksum(name, value)
	}
	return o.readUnknown(part)
}

func (o *locationOptions) readSize(value string) error {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < 0 {
		return errors.New("what follows #size= must be a number of bytes")
	}
	o.bytes = n
	if n == 0 { // a size of 0 means "unknown", so an empty file is known by its checksum
		return o.addChecksum("sha256", emptySHA256)
	}
	return nil
}

// readNameAndMore takes a # for a & where an option follows it. Any other # is a part of the name.
func (o *locationOptions) readNameAndMore(text string) error {
	parts := strings.Split(text, "#")
	end := 1
	for end < len(parts) && !isCheckedOption(parts[end]) {
		end++
	}
	wrong := []error{o.readName(strings.Join(parts[:end], "#"))}
	for _, option := range parts[end:] {
		wrong = append(wrong, o.read(option))
	}
	return errors.Join(wrong...)
}

func isCheckedOption(part string) bool {
	i := strings.IndexAny(part, "=:")
	return i >= 0 && (strings.EqualFold(part[:i], "size") || isAlgorithm(part[:i]))
}

func isAlgorithm(name string) bool {
	return slices.Contains(checksumAlgorithms[:], plainAlgorithm(name))
}

func (o *locationOptions) readName(escaped string) error {
	name, err := url.PathUnescape(escaped)
	if err != nil || !IsFileName(name) {
		return errors.New("what follows #name= must be the name of a file, without slashes")
	}
	o.name = name
	return nil
}

// readUnknown ignores an anchor within the file, such as #hdu=1, but takes a checksum at its end, as in #checksum=md5:….
func (o *locationOptions) readUnknown(part string) error {
	plain, _ := url.PathUnescape(part) // a badly escaped option is no checksum
	words := strings.FieldsFunc(plain, func(r rune) bool { return strings.ContainsRune("=:#;,", r) })
	if len(words) < 2 {
		return nil
	}
	sum, err := NewChecksum(words[len(words)-2], words[len(words)-1])
	if err != nil {
		return nil
	}
	return o.addChecksum(sum.Type, sum.Value)
}

func (o *locationOptions) addChecksum(algorithm, value string) error {
	sum, err := NewChecksum(algorithm, value)
	if err != nil {
		return err
	}
	known := &o.checksums[slices.Index(checksumAlgorithms[:], sum.Type)]
	if *known != "" && *known != sum.Value {
		return fmt.Errorf("two %s checksums are given, and they differ", sum.Type)
	}
	*known = sum.Value
	return nil
}
