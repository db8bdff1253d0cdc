package outboxrow

import (
	"math/big"
	"strings"
	"time"
)

const (
	// All time zones are a multiple of zoneStep away from UTC, and at most maxZoneOffset.
	zoneStep, maxZoneOffset = 15 * time.Minute, 14 * time.Hour
	day                     = 24 * time.Hour
)

// instant is a time, and what its spelling says about it. A time without a zone is read as UTC.
type instant struct {
	time.Time
	hasZone bool
	// precision is the unit of the last digit that is not zero, and at least what the format shows.
	precision time.Duration
}

func newInstant(t time.Time, hasZone bool) instant {
	precision := time.Second
	for time.Duration(t.Nanosecond())%precision != 0 {
		precision /= 10
	}
	return instant{t, hasZone, precision}
}

// asTime reads the value as a date, as a time of ISO 8601 or of PostgreSQL, or as a Unix time.
func (v value) asTime() (_ instant, ok bool) {
	const maxLength = 50
	if len(v.text) < len(time.DateOnly) || len(v.text) > maxLength {
		return instant{}, false
	}
	if n := parseNumber(v.text); n != nil {
		t, isInRange := unixTime(n)
		return newInstant(t, true), isInRange && namesTime(v.key)
	}
	if t, err := time.Parse(time.DateOnly, v.text); err == nil {
		return instant{t, false, day}, true
	}
	text, _, _ := strings.Cut(strings.Replace(v.text, " ", "T", 1), "[") // Java appends the zone's name in brackets
	for _, zone := range []string{"Z07:00", "Z0700", "Z07", " -0700", ""} {
		if t, err := time.Parse("2006-01-02T15:04:05"+zone, text); err == nil {
			return newInstant(t, zone != ""), true
		}
		if t, err := time.Parse("2006-01-02T15:04"+zone, text); err == nil {
			return instant{t, zone != "", time.Minute}, true
		}
	}
	return instant{}, false
}

// unixTime reads a number as seconds, milliseconds, microseconds or nanoseconds, whichever gives a year from 2001 to 2096.
func unixTime(n *big.Rat) (_ time.Time, ok bool) {
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
		exact := new(big.Rat).Mul(n, big.NewRat(int64(unit), 1))
		if ns := new(big.Int).Quo(exact.Num(), exact.Denom()); ns.IsInt64() && ns.Int64() >= 1e18 && ns.Int64() < 4e18 {
			return time.Unix(0, ns.Int64()), true
		}
	}
	return time.Time{}, false
}

func relateTimes(inRow, inEvent instant, isColumn bool) relation {
	distance, precision := inRow.Sub(inEvent.Time).Abs(), max(inRow.precision, inEvent.precision)
	if precision == day && inRow.precision != inEvent.precision {
		precision += maxZoneOffset // nothing says in which zone the day begins
	}
	switch offset := distance.Round(zoneStep); {
	case distance < precision:
		return relation{isSame: true}
	case offset == 0 || offset > maxZoneOffset || (distance-offset).Abs() >= precision:
		return relation{how: AlterationOther}
	// The time without a zone may be meant as local time. The app has chosen the zone of a document, but not that in which
	// PostgreSQL prints a column.
	case !inRow.hasZone, !inEvent.hasZone && isColumn:
		return relation{}
	}
	return relation{how: AlterationShifted, isTelling: true}
}
