package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/digest"
	"starling/scheduling/bandwidth"
)

// tellNode writes beneath its row what else is known of a node.
func tellNode(a *cli.App, n client.Node) {
	row := func(name string, texts ...string) {
		for _, text := range texts {
			cli.Label(a.Out, a.OutWidth, len("elements  "), name, text)
			name = ""
		}
	}
	fmt.Fprintln(a.Out)
	row("url", n.URL)
	if n.Member != nil {
		row("version", n.Member.Version)
	}
	size, kinds := capacityText, abilitiesText(n.Availability)
	if a.OutWidth > 0 {
		size, kinds = capacityInWords, []string{runnableInWords(n.Availability)}
	}
	row("largest", "one job gets at most "+size(n.Largest)+boundText(n))
	row("free", levelsText(n.Profile, n.AgeSeconds, size)...)
	row("kinds", kinds...)
	row("data by", strings.Join(n.Schemes, ", "))
	row("elements", namesOf(n.Elements, func(e digest.Element) string { return e.Name + speedText(e.Bandwidth, 0) })...)
	row("links", namesOf(n.Links, linkText)...)
	row("costs", namesOf(n.Rates, rateText)...)
	if n.ComputePerformance > 0 {
		row("speed", display.Amount(n.ComputePerformance)+" GFLOP/s of a core")
	}
}

func capacityInWords(c despatch.Capacity) string {
	text := fmt.Sprintf("%s, %d GiB of memory, %d GiB of disk", display.Many(int(c.Cores), "core"), c.Memory, c.Storage)
	if c.GPUs > 0 {
		text += ", " + display.Many(int(c.GPUs), "GPU")
	}
	return text
}

// runnableInWords names the kinds of job that users ask for, as the page does. The other kinds are features of executors.
func runnableInWords(a *wire.Availability) string {
	var names []string
	for _, k := range []struct{ kind, name string }{
		{ivoa.KindProcess, "programs"}, {ivoa.KindDockerContainer, "containers"}, {ivoa.KindSingularityContainer, "Singularity images"},
		{ivoa.KindJupyterNotebook, "notebooks"}, {ivoa.KindWorkflow, "workflows"}, {ivoa.KindSequence, "observing sequences"},
	} {
		switch {
		case slices.Contains(a.Simulated, k.kind):
			names = append(names, k.name+" (simulated)")
		case slices.Contains(a.Kinds, k.kind):
			names = append(names, k.name)
		}
	}
	return strings.Join(names, ", ")
}

func namesOf[T any](list []T, text func(T) string) (texts []string) {
	for _, one := range list {
		texts = append(texts, text(one))
	}
	return texts
}

func boundText(n client.Node) string {
	if n.MaxDurationSeconds <= 0 {
		return ""
	}
	return ", for at most " + display.Duration(seconds(n.MaxDurationSeconds))
}

// levelsText says what one session could get, from when on.
func levelsText(levels []wire.Level, age float64, size func(despatch.Capacity) string) (texts []string) {
	for i, l := range levels {
		if i+1 < len(levels) && levels[i+1].AfterSeconds <= age {
			continue // it is over
		}
		when := "now"
		if after := l.AfterSeconds - age; after > 0 {
			when = "in " + display.Duration(seconds(after))
		}
		texts = append(texts, fmt.Sprintf("%s: %s", when, size(l.Free)))
	}
	return texts
}

func abilitiesText(a *wire.Availability) (texts []string) {
	really := slices.DeleteFunc(slices.Clone(a.Kinds), func(kind string) bool { return slices.Contains(a.Simulated, kind) })
	if len(really) > 0 {
		texts = append(texts, kindsText(really, false))
	}
	if len(a.Simulated) > 0 {
		texts = append(texts, kindsText(a.Simulated, true))
	}
	return texts
}

func linkText(l digest.Link) string {
	from := l.Source
	if from == bandwidth.Anywhere {
		from = "elsewhere"
	}
	return "from " + from + speedText(l.Bandwidth, l.Samples)
}

func speedText(bandwidth float64, samples int) string {
	if bandwidth <= 0 {
		return ""
	}
	text := " at " + display.Size(int64(min(bandwidth, 1e18))) + "/s"
	if samples > 0 {
		text += ", learned from " + display.Many(samples, "transfer")
	}
	return text
}

// rateText says what an hour costs: "cost: 0.03 EUR an hour of a core".
func rateText(r digest.Rate) string {
	var parts []string
	for _, p := range []struct {
		value float64
		of    string
	}{{r.Hour, "a job"}, {r.CoreHour, "a core"}, {r.MemoryHour, "a GiB of memory"}, {r.StorageHour, "a GiB of storage"}, {r.GPUHour, "a GPU"}} {
		if p.value > 0 {
			parts = append(parts, strings.TrimSpace(display.Amount(p.value)+" "+r.Unit)+" an hour of "+p.of)
		}
	}
	name := cmp.Or(r.Type[strings.LastIndexByte(r.Type, ':')+1:], r.Type)
	return name + ": " + cmp.Or(strings.Join(parts, ", "), "nothing")
}
