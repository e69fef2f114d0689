package datalink

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"starling/api/ivoa"
)

// Whatever a service says that the data cover, a part is never estimated as more than all of them.
func TestAPartIsNeverMoreThanTheWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := rapid.Float64Range(-400, 400)
		param := func(name string) *voParam {
			p := &voParam{Group: inputs, Name: name, Min: fmt.Sprint(number.Draw(t, "min")), Max: fmt.Sprint(number.Draw(t, "max"))}
			for range rapid.IntRange(0, 7).Draw(t, "more") {
				p.Max += fmt.Sprint(" ", number.Draw(t, "max"))
			}
			return p
		}
		service := &voResource{Params: []*voParam{param("CIRCLE"), param("POLYGON"), param("BAND"), param("TIME")}}
		part, err := ivoa.Cutout{
			Pos:  fmt.Sprint("CIRCLE ", rapid.Float64Range(0, 360).Draw(t, "ra"), rapid.Float64Range(-90, 90).Draw(t, "dec"), " ", rapid.Float64Range(0.001, 180).Draw(t, "radius")),
			Band: "0.2 0.3",
		}.Read()
		if err != nil {
			t.Fatal(err)
		}
		whole := rapid.Int64Range(0, 1<<50).Draw(t, "whole")
		estimate := about(whole, service, part)
		assert.GreaterOrEqual(t, estimate, int64(0))
		assert.LessOrEqual(t, estimate, whole)
	})
}
