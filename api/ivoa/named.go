package ivoa

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
	"sync"
)

// scopeAndName is how Rucio's users write names: testing:obs1/cube.fits.
var scopeAndName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_.-]{1,25}:[^\s:][^\r\n]{0,249}$`) })

// DataNamed reads the name of data as people write it: a URL, ivo://… of the Virtual Observatory,
// s3+https://HOST/BUCKET/KEY, or SCOPE:NAME of a catalogue such as Rucio.
// The part that is needed of data of the Virtual
// Observatory can follow them: ivo://…#pos=CIRCLE 180 0 0.1&band=0.2 0.22.
func DataNamed(text string) (DataResource, error) {
	text = strings.TrimSpace(text)
	scheme, rest, isURL := strings.Cut(text, "://")
	switch {
	case strings.EqualFold(scheme, "ivo") && rest != "":
		d := &IvoaDataResource{Component: Component{Kind: KindIvoaData}, Ivoa: &Ivoa{Ivoid: text}}
		if id, part, _ := strings.Cut(text, "#"); part != "" {
			if cutout := cutoutNamed(part); cutout != nil {
				d.Ivoa.Ivoid, d.Cutout = id, cutout
			}
		}
		return d, nil
	case strings.EqualFold(scheme, "s3+https"), strings.EqualFold(scheme, "s3+http"):
		u, err := url.Parse(strings.ToLower(scheme[len("s3+"):]) + "://" + rest)
		if err != nil || u.User != nil || strings.ContainsAny(rest, "?#") {
			return nil, errors.New("data in S3 are named as s3+https://HOST/BUCKET/KEY")
		}
		bucket, key, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
		return &S3DataResource{Component: Component{Kind: KindS3Data}, Endpoint: u.Scheme + "://" + u.Host, Bucket: bucket, Object: key}, nil
	case isURL && scheme != "" && rest != "":
		return &SimpleDataResource{Component: Component{Kind: KindSimpleData}, Location: ParseLocation(text)}, nil
	case !isURL && scopeAndName().MatchString(text):
		scope, name, _ := strings.Cut(text, ":")
		return &RucioDataResource{Component: Component{Kind: KindRucioData}, Rucio: &Rucio{Scope: scope, Object: name}}, nil
	}
	return nil, errors.New("data are named by a URL, as ivo://authority/path, or as SCOPE:NAME")
}

// cutoutNamed reads what follows an identifier; nil: it is a part of that.
func cutoutNamed(text string) *Cutout {
	c := new(Cutout)
	for part := range strings.SplitSeq(text, "&") {
		name, value, _ := strings.Cut(part, "=")
		if plain, err := url.PathUnescape(value); err == nil {
			value = plain
		}
		switch strings.ToLower(name) {
		case "pos":
			c.Pos = joinRepeated(c.Pos, value)
		case "band":
			c.Band = joinRepeated(c.Band, value)
		case "time":
			c.Time = joinRepeated(c.Time, value)
		case "pol":
			c.Pol = joinRepeated(c.Pol, value)
		default:
			return nil
		}
	}
	return c
}

// joinRepeated keeps all values of a repeated parameter, as in SODA's POL=I&POL=Q. Cutout.Read refuses a second region or interval.
func joinRepeated(earlier, value string) string {
	if earlier == "" || earlier == value {
		return value
	}
	return earlier + " " + value
}
