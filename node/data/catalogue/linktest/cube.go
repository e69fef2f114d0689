package linktest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"

	"starling/api/ivoa"
)

// Cube is an image of the sky in many colours. Its pixels are regular in right ascension,
// declination and wavelength.
type Cube struct {
	// Axes are right ascension, declination and wavelength.
	Axes [3]Axis
	// Pixel is the value of one, counted from 0 in each direction.
	Pixel func(x, y, z int) float32
}

// Axis is one direction of a cube.
type Axis struct {
	Type, Unit string // as FITS calls them
	Pixels     int
	First      float64 // the middle of the first pixel
	Step       float64 // from one pixel to the next
	before     int     // pixels of the whole that come before the first
}

// Sky is a cube at the equator of the sky, a degree wide and high, from 20 to 24 cm. Right ascension
// runs to the left, as always.
func Sky() *Cube {
	const pixels, colours = 64, 16
	return &Cube{
		Axes: [3]Axis{
			{Type: "RA---CAR", Unit: "deg", Pixels: pixels, First: 180.5 - 0.5/pixels, Step: -1.0 / pixels},
			{Type: "DEC--CAR", Unit: "deg", Pixels: pixels, First: -0.5 + 0.5/pixels, Step: 1.0 / pixels},
			{Type: "WAVE", Unit: "m", Pixels: colours, First: 0.2 + 0.5*0.04/colours, Step: 0.04 / colours},
		},
		Pixel: func(x, y, z int) float32 { return float32(x + 100*y + 10_000*z) },
	}
}

// ends are the middles of the outer pixels of an axis, the smaller first.
func (a Axis) ends() (least, most float64) {
	from, to := a.First, a.First+float64(a.Pixels-1)*a.Step
	return min(from, to), max(from, to)
}

// cut keeps the pixels between two values.
func (a Axis) cut(least, most float64) Axis {
	from, to := (least-a.First)/a.Step, (most-a.First)/a.Step
	if from > to {
		from, to = to, from
	}
	first := max(0, int(math.Ceil(max(from, -1)-0.5)))
	last := min(a.Pixels-1, int(math.Floor(min(to, float64(a.Pixels))+0.5)))
	a.Pixels, a.First, a.before = max(0, last-first+1), a.First+float64(first)*a.Step, a.before+first
	return a
}

// Cut is the rectangle around a part; nil where the cube has nothing of it.
func (c *Cube) Cut(part ivoa.Part) *Cube {
	cut := *c
	var sky [4]float64
	switch s := part.Sky; part.Shape {
	case "CIRCLE":
		sky = [4]float64{s[0] - s[2], s[0] + s[2], s[1] - s[2], s[1] + s[2]}
	case "RANGE":
		sky = [4]float64(s)
	case "POLYGON":
		sky = [4]float64{s[0], s[0], s[1], s[1]}
		for i := 2; i < len(s); i += 2 {
			sky = [4]float64{min(sky[0], s[i]), max(sky[1], s[i]), min(sky[2], s[i+1]), max(sky[3], s[i+1])}
		}
	}
	if part.Shape != "" {
		cut.Axes[0], cut.Axes[1] = c.Axes[0].cut(sky[0], sky[1]), c.Axes[1].cut(sky[2], sky[3])
	}
	if part.Band != nil { // one that lies outside gets the nearest plane
		short, long := c.Axes[2].ends()
		cut.Axes[2] = c.Axes[2].cut(min(part.Band[0], long), max(part.Band[1], short))
	}
	if cut.Axes[0].Pixels*cut.Axes[1].Pixels*cut.Axes[2].Pixels == 0 {
		return nil
	}
	return &cut
}

// block is the unit of length of FITS, in bytes.
const block = 2880

// FITS writes the cube as a file.
func (c *Cube) FITS() []byte {
	var file bytes.Buffer
	card := func(name, value string) { fmt.Fprintf(&file, "%-80s", fmt.Sprintf("%-8s= %20s", name, value)) }
	card("SIMPLE", "T")
	card("BITPIX", "-32")
	card("NAXIS", "3")
	for i, a := range c.Axes {
		card(fmt.Sprint("NAXIS", i+1), fmt.Sprint(a.Pixels))
	}
	for i, a := range c.Axes {
		card(fmt.Sprint("CTYPE", i+1), fmt.Sprintf("'%-8s'", a.Type))
		card(fmt.Sprint("CUNIT", i+1), fmt.Sprintf("'%-8s'", a.Unit))
		// The projection has its reference at the equator, and so outside of some parts.
		at, pixel := a.First, 1.0
		if i == 1 {
			at, pixel = 0, 1-a.First/a.Step
		}
		card(fmt.Sprint("CRVAL", i+1), fmt.Sprintf("%.12G", at))
		card(fmt.Sprint("CRPIX", i+1), fmt.Sprintf("%.12G", pixel))
		card(fmt.Sprint("CDELT", i+1), fmt.Sprintf("%.12G", a.Step))
	}
	fmt.Fprintf(&file, "%-80s", "END")
	file.WriteString(strings.Repeat(" ", padding(file.Len())))
	pixels := make([]byte, 0, 4*c.Axes[0].Pixels*c.Axes[1].Pixels*c.Axes[2].Pixels)
	for z := range c.Axes[2].Pixels {
		for y := range c.Axes[1].Pixels {
			for x := range c.Axes[0].Pixels {
				value := c.Pixel(x+c.Axes[0].before, y+c.Axes[1].before, z+c.Axes[2].before)
				pixels = binary.BigEndian.AppendUint32(pixels, math.Float32bits(value))
			}
		}
	}
	file.Write(pixels)
	file.Write(make([]byte, padding(file.Len())))
	return file.Bytes()
}

func padding(length int) int { return (block - length%block) % block }
