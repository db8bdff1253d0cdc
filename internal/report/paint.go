package report

import "github.com/outboxtest/outboxtest/properties"

const (
	red    = "\x1b[31m"
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	bold   = "\x1b[1m"
	plain  = "\x1b[0m"
)

// paint gives a text a style for a terminal, if it may.
func paint(style, text string, color bool) string {
	if !color {
		return text
	}
	return style + text + plain
}

// Mark colours a text like a verdict, for a terminal, if it may.
func Mark(v properties.Verdict, text string, color bool) string {
	switch v {
	case properties.Pass:
		return paint(green, text, color)
	case properties.Fail:
		return paint(red, text, color)
	}
	return paint(yellow, text, color)
}
