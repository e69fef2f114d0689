package grid

import (
	"fmt"
	"io"
	"math"
	"strings"
)

// The chart's layout, in pixels.
const (
	labelWidth  = 280
	panelWidth  = 250
	panelGap    = 60
	chartTop    = 62
	rowHeight   = 24
	chartBottom = 34
)

// WriteChart draws the slowdowns as SVG: a panel for each load, a row for each strategy, all on one scale.
func (r Report) WriteChart(out io.Writer) error {
	groups, worst := r.byLoad(), 1.0
	for _, x := range r.Results {
		worst = max(worst, x.Slowdown)
	}
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="12" fill="#222">`+"\n",
		labelWidth+len(groups)*(panelWidth+panelGap), chartTop+len(groups[0])*rowHeight+chartBottom)
	svg.WriteString(`<rect width="100%" height="100%" fill="white"/>` + "\n")
	svg.WriteString(`<text x="12" y="22" font-size="14" font-weight="bold">Mean bounded slowdown (1 means no wait)</text>` + "\n")
	for row, x := range groups[0] {
		fmt.Fprintf(&svg, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", labelWidth-14, rowCentre(row)+4, x.label())
	}
	for i, group := range groups {
		fmt.Fprintf(&svg, `<g transform="translate(%d)">`+"\n", labelWidth+i*(panelWidth+panelGap))
		drawPanel(&svg, group, worst)
		svg.WriteString("</g>\n")
	}
	svg.WriteString("</svg>\n")
	_, err := io.WriteString(out, svg.String())
	return err
}

func rowCentre(row int) int { return chartTop + row*rowHeight + rowHeight/2 }

func drawPanel(svg *strings.Builder, results []Result, worst float64) {
	bottom := chartTop + len(results)*rowHeight
	fmt.Fprintf(svg, `<text y="%d" font-weight="bold">load %.2f, %d cores</text>`+"\n", chartTop-12, results[0].Load, results[0].Cores)
	step := max(1, math.Pow(10, math.Floor(math.Log10(worst)))/2)
	if worst > 6*step {
		step *= 4
	}
	for tick := 0.0; tick <= worst; tick += step {
		x := panelWidth * tick / worst
		fmt.Fprintf(svg, `<path d="M%.1f %dV%d" stroke="#ddd"/><text x="%.1f" y="%d" text-anchor="middle" fill="#666">%.0f</text>`+"\n",
			x, chartTop, bottom, x, bottom+16, tick)
	}
	colours := map[Strategy]string{Alone: "#999", Random: "#999", Offers: "#56b4e9", Moves: "#0072b2", Central: "#d55e00"}
	for row, r := range results {
		x, y, colour := panelWidth*r.Slowdown/worst, rowCentre(row), colours[r.Strategy]
		fmt.Fprintf(svg, `<path d="M0 %dH%.1f" stroke="%s" stroke-width="2"/><circle cx="%.1f" cy="%d" r="5" fill="%s"/><text x="%.1f" y="%d">%.2f</text>`+"\n",
			y, x, colour, x, y, colour, x+9, y+4, r.Slowdown)
	}
}
