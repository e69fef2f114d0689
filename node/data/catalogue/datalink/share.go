package datalink

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// about estimates how many bytes a part has, by its share of what the service says that the data
// cover; 0: that can't be told. It is never more than the whole.
func about(whole int64, service *voResource, part ivoa.Part) int64 {
	share, known := 1.0, false
	for _, of := range []float64{skyShare(service, part), intervalShare(service, "BAND", part.Band), intervalShare(service, "TIME", part.Time), polShare(service, part.Pol)} {
		if of >= 0 {
			share, known = share*min(of, 1), true
		}
	}
	if whole <= 0 || !known {
		return 0
	}
	return min(whole, max(header, int64(math.Ceil(share*float64(whole)))))
}

// header is what the smallest part has, in bytes: the header of a FITS file and a block of pixels.
const header = 2 * 2880

// skyShare is how much of the sky that the data cover a part has; -1: that can't be told.
func skyShare(service *voResource, part ivoa.Part) float64 {
	if part.Shape == "" {
		return -1
	}
	for _, name := range []string{"POLYGON", "CIRCLE", "POS"} {
		p := service.Param(inputs, name)
		if p == nil || p.Max == "" {
			continue
		}
		said := p.Max
		if name != "POS" {
			said = name + " " + said
		}
		covered, err := ivoa.Cutout{Pos: said}.Read()
		if err != nil {
			continue
		}
		if all := area(covered.Shape, covered.Sky); all > 0 {
			return box(part) / all
		}
	}
	return -1
}

const degree = math.Pi / 180

// area is that of a shape, in steradians.
func area(shape string, sky []float64) float64 {
	switch shape {
	case "CIRCLE":
		return 2 * math.Pi * (1 - math.Cos(sky[2]*degree))
	case "RANGE":
		width := min(max(sky[1], 0), 360) - min(max(sky[0], 0), 360)
		if width < 0 { // through 0
			width += 360
		}
		return width * degree * (math.Sin(min(sky[3], 90)*degree) - math.Sin(max(sky[2], -90)*degree))
	}
	total := 0.0
	for i := 0; i < len(sky); i += 2 {
		j := (i + 2) % len(sky)
		width := math.Remainder(sky[j]-sky[i], 360)
		total += width * degree * (math.Sin(sky[i+1]*degree) + math.Sin(sky[j+1]*degree)) / 2
	}
	return math.Abs(total)
}

// box is the area of the rectangle around a part, which is what services cut out.
func box(part ivoa.Part) float64 {
	switch part.Shape {
	case "CIRCLE":
		return area(part.Shape, part.Sky) * 4 / math.Pi
	case "RANGE":
		return area(part.Shape, part.Sky)
	}
	first, south, north := part.Sky[0], part.Sky[1], part.Sky[1]
	west, east := 0.0, 0.0 // of the first corner
	for i := 2; i < len(part.Sky); i += 2 {
		off := math.Remainder(part.Sky[i]-first, 360)
		west, east = min(west, off), max(east, off)
		south, north = min(south, part.Sky[i+1]), max(north, part.Sky[i+1])
	}
	return (east - west) * degree * (math.Sin(north*degree) - math.Sin(south*degree))
}

// intervalShare is how much of what the data cover an interval has; 0: nothing, -1: that can't be told.
func intervalShare(service *voResource, name string, part []float64) float64 {
	p := service.Param(inputs, name)
	if p == nil || part == nil {
		return -1
	}
	least, most, found := ends(p)
	if !found {
		return -1
	}
	from, to := max(part[0], least), min(part[1], most)
	if from > to {
		return 0
	}
	share := (to - from) / (most - least)
	if name == "BAND" && least > 0 { // channels are regular in wavelength, or in frequency
		share = max(share, (1/from-1/to)/(1/least-1/most))
	}
	return max(share, onePlane)
}

// onePlane is the share of an interval without length, which is within the data all the same.
const onePlane = 1e-9

// ends are those of what a parameter may be.
func ends(p *voParam) (least, most float64, found bool) {
	words := strings.Fields(p.Min + " " + p.Max)
	if both := strings.Fields(p.Max); len(both) == 2 { // some have the whole interval there
		words = both
	}
	if len(words) != 2 {
		return 0, 0, false
	}
	least, err := strconv.ParseFloat(words[0], 64)
	most, wrong := strconv.ParseFloat(words[1], 64)
	return least, most, err == nil && wrong == nil && least < most && !math.IsInf(most-least, 0)
}

// polShare is how many of its polarisations a part has; -1: that can't be told.
func polShare(service *voResource, part []string) float64 {
	p := service.Param(inputs, "POL")
	if p == nil || len(p.Options) == 0 || len(part) == 0 {
		return -1
	}
	n := 0
	for _, pol := range part {
		if slices.Contains(p.Options, pol) {
			n++
		}
	}
	return float64(n) / float64(len(p.Options))
}
