package httpfile

import (
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const samplePrefix = "7c9e6679-7425-40de-944b-"

var (
	number     = lazyregexp.New(`\d+`)
	timeOffset = lazyregexp.New(` (-?\d{1,4}) ([yMwdhms])$`)
)

// dynamicValue returns a sample for a variable such as $uuid, because a route is always sent with the same bytes.
func (x *expander) dynamicValue(use string) string {
	name, _, _ := strings.Cut(strings.ToLower(strings.Fields(use)[0]), "(")
	firstArgument, _ := strconv.Atoi(number.FindString(use)) // 0 if there is none
	switch name {
	case "$uuid", "$guid", "$random.uuid", "$randomuuid":
		return x.newUUID()
	case "$timestamp":
		return strconv.FormatInt(timeOf(use).Unix(), 10)
	case "$isotimestamp", "$datetime", "$localdatetime":
		return timeOf(use).Format(layoutOf(use))
	case "$randomint", "$random.integer", "$random.float":
		return strconv.Itoa(max(1, firstArgument))
	case "$random.email", "$randomemail":
		return "sample@example.com"
	case "$random.alphabetic", "$random.alphanumeric", "$random.hexadecimal":
		const maxLength = 256
		return strings.Repeat("a", min(max(1, firstArgument), maxLength))
	}
	if strings.HasPrefix(name, "$random") {
		return "sample"
	}
	x.note("Line %d: init reads no secrets and runs no script, so it looks for the value of %s in earlier answers.", x.call.line, name)
	return x.save(nil, use[strings.LastIndexAny(use, " .")+1:], "")
}

// newUUID returns a UUID that differs from all others in the file.
func (x *expander) newUUID() string {
	if len(x.open) > 0 { // a variable has one value for all requests, also for those of the setup
		return fmt.Sprintf("%s%012x", samplePrefix, crc32.ChecksumIEEE([]byte(x.open[len(x.open)-1])))
	}
	x.uuidCount++
	return fmt.Sprintf("%sf%011d", samplePrefix, x.uuidCount)
}

func timeOf(use string) time.Time {
	const day = 24 * time.Hour
	now, offset := time.Now().UTC(), timeOffset.FindStringSubmatch(use)
	if offset == nil {
		return now
	}
	count, _ := strconv.Atoi(offset[1]) // the pattern has checked it
	unit := map[string]time.Duration{"y": 365 * day, "M": 30 * day, "w": 7 * day, "d": day, "h": time.Hour, "m": time.Minute, "s": time.Second}[offset[2]]
	return now.Add(time.Duration(count) * unit)
}

func layoutOf(use string) string {
	if pieces := strings.Split(strings.ReplaceAll(use, "'", `"`), `"`); len(pieces) > 2 {
		return strings.NewReplacer("YYYY", "2006", "yyyy", "2006", "MM", "01", "DD", "02", "dd", "02", "HH", "15", "mm", "04", "ss", "05").Replace(pieces[1])
	}
	if strings.Contains(use, "rfc1123") {
		return "Mon, 02 Jan 2006 15:04:05 GMT"
	}
	return time.RFC3339
}
