package report

import "github.com/outboxtest/outboxtest/properties"

const (
	red        = "\x1b[31m"
	green      = "\x1b[32m"
	yellow     = "\x1b[33m"
	bold       = "\x1b[1m"
	resetStyle = "\x1b[0m"
)

// paint applies a terminal style to a text if color is set.
func paint(style, text string, color bool) string {
	if !color {
		return text
	}
	return style + text + resetStyle
}

// Mark gives a text the terminal color of a verdict if color is set.
func Mark(v properties.Verdict, text string, color bool) string {
	switch v {
	case properties.Pass:
		return paint(green, text, color)
	case properties.Fail:
		return paint(red, text, color)
	}
	return paint(yellow, text, color)
}
