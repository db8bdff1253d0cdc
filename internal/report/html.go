package report

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/story"
)

var (
	//go:embed page/page.html
	pageHTML string
	//go:embed page/page.css
	pageCSS string
	//go:embed page/page.js
	pageJS string
)

// logsMost bounds the wire's logs of one page, in bytes. The histories have the rest.
const logsMost = 150 << 10

// page is a result as the template shows it.
type page struct {
	Result
	Extent, Ground, Policy string
	Partly                 bool
	Reasons, Listed        []string
	Cases                  []pageCase
	Grid                   grid
	Shares                 []share
	Style                  template.CSS
	Script                 template.JS
}

// pageCase is one violation.
type pageCase struct {
	Violation
	Number                          int
	Property                        Property
	Known, Struck, Replay, Replayed string
}

type share struct {
	On      string
	Percent float64
}

// WriteHTML writes a result as one page that loads nothing. An error is that of w.
func WriteHTML(w io.Writer, r Result) error {
	hash := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	p := page{
		Result: r, Extent: extent(r), Partly: partly(r) || len(r.Matrix) == 0, Reasons: Reasons(r), Cases: pageCases(r), Shares: shares(r.Time),
		Style: template.CSS(pageCSS), Script: template.JS(pageJS),
		Policy: "default-src 'none'; style-src " + hash(pageCSS) + "; script-src " + hash(pageJS),
	}
	for _, n := range r.NotTried {
		if !r.misses(n.Reason) {
			p.Reasons = append(p.Reasons, fmt.Sprintf("not tried: %s: %s", n, n.Reason))
		}
	}
	p.Grid = newGrid(r, p.Cases)
	if r.Environment.Jobs > 0 {
		p.Ground = ground(r)
	}
	if len(r.Gone) > 0 || slices.ContainsFunc(p.Cases, func(c pageCase) bool { return c.Known != "" }) {
		p.Listed = Known(r)
	}
	return template.Must(template.New("").Funcs(template.FuncMap{"lane": lanePath, "lanes": story.Lanes}).Parse(pageHTML)).Execute(w, p)
}

func pageCases(r Result) (list []pageCase) {
	logs := 0
	for _, p := range r.Properties {
		for _, v := range p.Violations {
			if logs += len(strings.Join(v.Evidence, "")); logs > logsMost {
				v.Evidence = nil
			}
			list = append(list, pageCase{v, len(list) + 1, p, p.known(v), faultText(v), ReplayLine(v), reproduced(v)})
		}
	}
	return list
}

func shares(time map[string]float64) (list []share) {
	all := 0.0
	for _, seconds := range time {
		all += seconds
	}
	for on, seconds := range time {
		if percent := math.Round(100 * seconds / all); percent > 0 {
			list = append(list, share{on, percent})
		}
	}
	slices.SortFunc(list, func(a, b share) int { return cmp.Or(cmp.Compare(b.Percent, a.Percent), cmp.Compare(a.On, b.On)) })
	return list
}

// lanePath draws a step as a path of SVG, across lanes that are 60 wide and 20 high.
func lanePath(s story.Step) string {
	const cross = "m-6-6l12 12m0-12l-12 12"
	from, to := 30+60*laneOf(s.From), 30+60*laneOf(s.To)
	way, start := cmp.Compare(to, from), fmt.Sprintf("M%d 10", from)
	switch {
	case s.Mark == story.Fault:
		return start + cross
	case way == 0:
		return start + "m-3-3h6v6h-6z"
	case s.Mark == story.Lost:
		return fmt.Sprintf("%sH%d%s", start, to-20*way, cross)
	}
	return fmt.Sprintf("%sH%dm%d-5l%d 5l%[3]d 5", start, to, -8*way, 8*way)
}
