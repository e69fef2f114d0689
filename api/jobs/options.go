package jobs

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/config/unit"
)

const atOptions = "workflow_engine_parameters"

// options are a submission's workflow_engine_parameters. Memory and storage are in GiB.
type options struct {
	image, line                  string
	cores, memory, storage, gpus *ivoa.Range
	schedule                     *ivoa.RequestSchedule
	environment                  map[string]string
	input, output                string
}

func (s *submission) options() (o options, err error) {
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		value, err := optionText(s.Options[name])
		switch {
		case err != nil:
		case name == "--image":
			o.image = strings.TrimPrefix(value, "docker://")
		case name == "--cmd":
			o.line = value
		case s.isPy():
			err = o.setPy(name, value)
		default:
			err = o.setSnakemake(name, value)
		}
		if err != nil {
			return o, invalid(atOptions+"/"+name, "%v", err)
		}
	}
	return o, nil
}

// setSnakemake reads an option of astroquery.srcnet.
func (o *options) setSnakemake(name, value string) (err error) {
	switch name {
	case "--cores":
		o.cores, err = amount(value, "cores")
	case "--memory":
		o.memory, err = amount(value, "GiB")
	case "--storage":
		o.storage, err = amount(value, "GiB")
	case "--for":
		o.schedule, err = runTime(value)
	default:
		err = errors.New("this option is not supported; Starling has --image, --cmd, --cores, --memory, --storage and --for")
	}
	return err
}

// setPy reads an option of ska-src-ef-broker-client.
func (o *options) setPy(name, value string) (err error) {
	switch name {
	case "--cpu":
		o.cores, err = amount(value, "cores")
	case "--memory":
		if _, err = amount(value, "megabytes"); err == nil {
			o.memory, err = wholeGiB(value + "M")
		}
	case "--disk":
		o.storage, err = wholeGiB(value)
	case "--gpu":
		if value != "0" {
			o.gpus, err = amount(value, "GPUs")
		}
	case "--timeout":
		if _, err = amount(value, "seconds"); err == nil {
			o.schedule, err = runTime(value + "s")
		}
	case "--env":
		if json.Unmarshal([]byte(value), &o.environment) != nil {
			err = errors.New(`it must be a JSON object of strings, such as {"THREADS": "4"}`)
		}
	case "--input":
		o.input = value
	case "--output":
		o.output = value
	case "--clean":
		if value != "always" {
			err = errors.New(`only "always" is supported; write the files that you want to keep to ` + outputDirectory)
		}
	case "--pilot-resource": // check warns of it
	case "--dask":
		err = errors.New("this API starts no Dask cluster; use starling run --dask")
	default:
		err = errors.New("this option is not supported; Starling has --image, --cmd, --cpu, --memory, --disk, --gpu, --timeout, --env, --input and --output")
	}
	return err
}

var sizeWithUnit = text.Pattern(`^([0-9]{1,10}(?:\.[0-9]+)?) ?([KMGT])I?B?$`)

// wholeGiB rounds a size up. Its units are powers of 1024, which is also enough for a user who means 1000.
func wholeGiB(size string) (*ivoa.Range, error) {
	parts := sizeWithUnit().FindStringSubmatch(strings.ToUpper(size))
	if parts == nil {
		return nil, fmt.Errorf("%.40q is not a size with a unit; write it as 500M or 10G", size)
	}
	number, _ := strconv.ParseFloat(parts[1], 64) // the pattern has checked it
	of := map[string]unit.Size{"K": unit.KiB, "M": unit.MiB, "G": unit.GiB, "T": unit.TiB}[parts[2]]
	return ivoa.Exactly(max(1, int64(math.Ceil(number*float64(of)/float64(unit.GiB))))), nil
}

// optionText reads the value of an option. Python's users write {"--cores": 4} as often as "4".
func optionText(value any) (string, error) {
	switch value := value.(type) {
	case string:
		return strings.TrimSpace(value), nil
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64), nil
	}
	return "", errors.New("its value must be a string")
}

func amount(text, of string) (*ivoa.Range, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 {
		return nil, fmt.Errorf("%.40q is not a whole number of %s, 1 or more", text, of)
	}
	return ivoa.Exactly(n), nil
}

func runTime(text string) (*ivoa.RequestSchedule, error) {
	d, err := unit.ParseDuration(text)
	if err != nil || d <= 0 {
		return nil, fmt.Errorf("%.40q is not a run time; write it as 10m, 2h or 1d", text)
	}
	return &ivoa.RequestSchedule{Requested: &ivoa.RequestedSchedule{Duration: ivoa.FormatDuration(d)}}, nil
}
