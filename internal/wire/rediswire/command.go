package rediswire

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Command is the name of a command, followed by its arguments.
type Command []string

// Name returns the command's name in lower case.
func (c Command) Name() string { return strings.ToLower(c.Arg(0)) }

// Arg returns the word with the index, or "" if there is none.
func (c Command) Arg(i int) string {
	if i < 0 || i >= len(c) {
		return ""
	}
	return c[i]
}

// From returns the words from the index on.
func (c Command) From(i int) Command { return c[min(i, len(c)):] }

// After returns the words that follow a keyword, or none if the command lacks it.
func (c Command) After(keyword string) Command {
	if i := slices.IndexFunc(c, func(word string) bool { return strings.EqualFold(word, keyword) }); i >= 0 {
		return c[i+1:]
	}
	return nil
}

// Duration reads the word with the index as a number of units. It returns 0 for any other word.
func (c Command) Duration(i int, unit time.Duration) time.Duration {
	n, _ := strconv.ParseFloat(c.Arg(i), 64)
	return time.Duration(n * float64(unit))
}

// Encode returns the command as a client sends it.
func (c Command) Encode() []byte {
	p := fmt.Appendf(nil, "*%d\r\n", len(c))
	for _, word := range c {
		p = fmt.Appendf(p, "$%d\r\n%s\r\n", len(word), word)
	}
	return p
}

// blockingTime returns how long the server may keep back its reply. A time of 0 means for ever.
func (c Command) blockingTime() (limit time.Duration, mayBlock bool) {
	switch c.Name() {
	case "blpop", "brpop", "brpoplpush", "blmove", "bzpopmin", "bzpopmax":
		return c.Duration(len(c)-1, time.Second), true
	case "blmpop", "bzmpop":
		return c.Duration(1, time.Second), true
	case "xread", "xreadgroup":
		rest := c.After("block")
		return rest.Duration(0, time.Millisecond), len(rest) > 0
	}
	return 0, false
}

// endsDialogue reports whether the server stops giving one reply for each command.
func (c Command) endsDialogue() bool {
	if c.Name() == "client" {
		return c.From(1).Name() == "reply" && c.From(2).Name() != "on"
	}
	return slices.Contains([]string{"monitor", "sync", "psync"}, c.Name())
}

// withDefaultUser returns a login as the server's only user, who takes any password. It returns nil for other commands.
func (c Command) withDefaultUser() Command {
	const user = "default"
	if c.Name() == "auth" {
		return Command{"AUTH", user, "any"}
	}
	if c.Name() != "hello" || len(c.After("auth")) == 0 {
		return nil
	}
	hello := slices.Clone(c)
	hello.After("auth")[0] = user
	return hello
}

func changesSubscriptions(name string) bool {
	return slices.Contains([]string{"subscribe", "psubscribe", "ssubscribe", "unsubscribe", "punsubscribe", "sunsubscribe"}, name)
}
