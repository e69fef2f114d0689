package request

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"starling/api/ivoa"
)

// Schemes of the locations by which Target names what has no URL of its own.
const (
	SchemeS3      = "s3+"   // before the scheme of the service's endpoint
	SchemeRucio   = "rucio" // rucio://HOST/SCOPE/NAME
	SchemeVOSpace = "vos"
)

// TargetURL is where data are written: as a URL, which ends with a slash if a whole directory goes
// there; and for a single file what that is called in the session. A Rucio dataset is named in the
// query, since its files are called as their session calls them.
func TargetURL(d ivoa.DataResource) (location ivoa.Location, name string, err error) {
	text, name, err := targetText(d)
	return ivoa.ParseLocation(text), name, err
}

func targetText(d ivoa.DataResource) (location, name string, err error) {
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		if err := d.Location.OptionsErr(); err != nil {
			return "", "", err
		}
		return targetOf(d.Location.Address().Unredacted(), d.Location.Name())
	case *ivoa.S3DataResource:
		endpoint, err := url.Parse(d.Endpoint)
		switch {
		case err != nil || endpoint.Host == "" || endpoint.Scheme != "https" && endpoint.Scheme != "http":
			return "", "", errors.New("its endpoint must be the URL of the S3 service, such as https://s3.example.org")
		case endpoint.User != nil:
			return "", "", ErrPassword
		case d.Bucket == "" || strings.Contains(d.Bucket, "/"):
			return "", "", errors.New("its bucket is not a valid bucket name")
		}
		return targetOf(SchemeS3+endpoint.Scheme+"://"+endpoint.Host+"/"+ivoa.EscapePath(d.Bucket+"/"+d.Object), "")
	case *ivoa.RucioDataResource:
		if d.Rucio == nil {
			return "", "", errors.New("its rucio field is missing: specify a scope and a name")
		}
		return rucioTarget(URLHost(d.Rucio.Endpoint), d.Rucio.Scope, d.Rucio.Object, d.Rucio.Type)
	case *ivoa.SkaoDataResource:
		if d.Skao == nil {
			return "", "", errors.New("its skao field is missing: specify a namespace and a name")
		}
		return rucioTarget("", d.Skao.Namespace, d.Skao.ObjectName, d.Skao.ObjectType)
	case *ivoa.IvoaDataResource:
		if d.Ivoa != nil && strings.HasPrefix(strings.ToLower(d.Ivoa.Ivoid), SchemeVOSpace+"://") {
			return targetOf(d.Ivoa.Ivoid, "")
		}
		if at := AccessURL(d.Ivoa); at != "" {
			return targetOf(at, "")
		}
		return "", "", errors.New("it needs either an access_url or an ivoid that points into a VOSpace, such as vos://example.org~vospace/home/ada/")
	}
	return "", "", errors.New("nothing can be written to data of this kind")
}

// targetOf names the file of a URL, unless that is a directory's or the file has a name.
func targetOf(location, name string) (string, string, error) {
	u, err := CheckURL(location)
	if err != nil {
		return "", "", err
	}
	if u.Path == "" || strings.HasSuffix(u.Path, "/") {
		if name != "" {
			return "", "", errors.New("it ends with a slash, so it is a directory and can't be given a file name")
		}
		return location, "", nil
	}
	if name == "" {
		name = path.Base(u.Path)
	}
	if !ivoa.IsFileName(name) {
		return "", "", errors.New("it must end with the name of a file, or with a slash for a directory")
	}
	return location, name, nil
}

// rucioTarget names an object of Rucio by a location. All files of a dataset are called as it is,
// a slash, and their names.
func rucioTarget(host, scope, name string, kind ivoa.ObjectType) (string, string, error) {
	plain := strings.TrimSuffix(name, "/")
	switch {
	case scope == "" || strings.Contains(scope, "/"):
		return "", "", errors.New("its scope is missing or invalid")
	case URLBelow("", plain) == "":
		return "", "", errors.New("its name is missing, or has a path segment that is empty, '.' or '..'")
	case kind == ivoa.ObjectContainer:
		return "", "", errors.New("files can be added only to a dataset, not to a container: name a dataset, with the type DATASET")
	case kind == ivoa.ObjectDataset || plain != name:
		at := SchemeRucio + "://" + host + "/" + ivoa.EscapePath(scope+"/"+plain)
		return at + "/?dataset=" + url.QueryEscape(plain), "", nil
	}
	return SchemeRucio + "://" + host + "/" + ivoa.EscapePath(scope+"/"+plain), path.Base(plain), nil
}

// destinations are the schemes of URLs to which results are sent.
var destinations = []string{"http", "https", "s3", ivoa.SchemeSent, SchemeVOSpace, SchemeRucio, SchemeS3 + "http", SchemeS3 + "https"}

// CheckTargetURL judges where a result is sent.
func CheckTargetURL(location ivoa.Location, several bool) error {
	if location.IsZero() {
		return errors.New("it is missing: say where the result is to be sent")
	}
	u, err := CheckURL(location.Unredacted())
	if err != nil {
		return err
	}
	if !slices.Contains(destinations, strings.ToLower(u.Scheme)) {
		return fmt.Errorf("results can't be sent to %s URLs, only to %s", u.Scheme, strings.Join(destinations, ", "))
	}
	if _, uploaded := location.Upload(); uploaded {
		return errors.New("it is an uploaded file, which can't be changed")
	}
	bucket, _, _ := strings.Cut(strings.TrimPrefix(u.Path, "/"), "/")
	if strings.HasPrefix(u.Scheme, SchemeS3) && !ivoa.Varies(bucket, true) && !ivoa.NamesValue(bucket) && s3utils.CheckValidBucketName(bucket) != nil {
		return fmt.Errorf("%.80q is no name of a bucket", bucket)
	}
	return isDirectory(u, several)
}

// isDirectory wants a slash at the end of where several files go.
func isDirectory(u *url.URL, several bool) error {
	if several != strings.HasSuffix(u.Path, "/") {
		if several {
			return errors.New("the destination receives several files: end the URL with a slash")
		}
		return errors.New("the destination receives one file: end the URL with the file's name")
	}
	return nil
}
