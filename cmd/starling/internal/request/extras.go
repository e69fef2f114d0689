package request

import (
	"errors"
	"fmt"
	"strings"
	"unicode"

	"starling/api/ivoa"
)

// extras are what the machine is to have beside cores and memory.
func (b *builder) extras(w Wish) (extras []ivoa.Extra) {
	if gpus := b.gpus(w); gpus != nil {
		extras = append(extras, gpus)
	}
	for _, text := range w.Attributes {
		name, value, found := strings.Cut(text, "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if !found || name == "" || value == "" {
			b.wrong("--attribute", fmt.Errorf("%q is not NAME=VALUE, as in instrument=IO:O", text))
			continue
		}
		extras = append(extras, &ivoa.Attribute{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindAttribute}, Name: name, Value: value})
	}
	return extras
}

// gpus reads N, MIN:MAX, and as Slurm has them MODEL and MODEL:N. 0 is none.
func (b *builder) gpus(w Wish) *ivoa.GPUs {
	count, model := strings.TrimSpace(w.GPUs), strings.TrimSpace(w.GPUModel)
	if strings.ContainsFunc(count, unicode.IsLetter) {
		named, rest, _ := strings.Cut(count, ":")
		if model != "" {
			b.wrong("--gpus", errors.New("give only a number, since --gpu-model already sets the model"))
		}
		count, model = rest, named
	}
	if count == "0" {
		if model != "" {
			b.wrong("--gpus", errors.New("a GPU model can't be requested with 0 GPUs"))
		}
		return nil
	}
	if count == "" && model == "" {
		return nil
	}
	number, err := gpus.readRange(count, b.told("--gpus"))
	b.wrong("--gpus", err)
	return &ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: number, Model: model}
}
