package outboxrow

import (
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// value is a number, a text, a truth value or null, in a row or in an event.
type value struct {
	// key is the last part of path. Both are spelled as in the document.
	path, key string
	text      string
	isNull    bool
	// columnType is set if the value is a whole column, and not a part of a JSON document.
	columnType string
}

// relation is the result of comparing two values. The zero value means that they are of different kinds, such as a
// number and a word, so that one may be a translation of the other.
type relation struct {
	isSame bool
	how    Alteration // set if the values differ
	// isTelling means that the event's value can hardly be anything but a damaged copy of the row's.
	isTelling bool
}

// relate compares a value of a row with a value of an event by their meaning.
func relate(inRow, inEvent value) relation {
	switch {
	case inRow.text == inEvent.text:
		return relation{isSame: true}
	case inRow.isNull: // the relay may fill the value in
		return relation{}
	case inEvent.isNull:
		return relation{how: AlterationOther}
	}
	rowTime, isRowTime := inRow.asTime()
	eventTime, isEventTime := inEvent.asTime()
	rowNumber, eventNumber := parseNumber(inRow.text), parseNumber(inEvent.text)
	switch {
	case isRowTime && isEventTime:
		return relateTimes(rowTime, eventTime, inRow.columnType != "")
	case rowNumber != nil && eventNumber != nil:
		return relateNumbers(rowNumber, eventNumber, inRow.columnType)
	case isRowTime || isEventTime || rowNumber != nil || eventNumber != nil || isTruthValue(inRow.text) != isTruthValue(inEvent.text):
		return relation{}
	case fold(inRow.text) == fold(inEvent.text):
		return relation{isSame: true}
	case strings.Contains(inEvent.text, `\x`): // the harness has decoded such bytes in the row
		return relation{}
	}
	return relation{how: AlterationOther}
}

func isTruthValue(text string) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}

// numberPattern limits the exponent, because an exact number takes as much memory as it has digits.
var numberPattern = regexp.MustCompile(`^[-+]?\d+(\.\d+)?([eE][-+]?\d{1,3})?$`)

// parseNumber returns nil if the text is no number.
func parseNumber(text string) *big.Rat {
	const maxLength = 400
	if len(text) > maxLength || !numberPattern.MatchString(text) {
		return nil
	}
	n, _ := new(big.Rat).SetString(text)
	return n
}

func relateNumbers(inRow, inEvent *big.Rat, columnType string) relation {
	rowDouble, _ := inRow.Float64()
	eventDouble, _ := inEvent.Float64()
	switch {
	case inRow.Cmp(inEvent) == 0,
		columnType == "double precision" && rowDouble == eventDouble,
		columnType == "real" && float32(rowDouble) == float32(eventDouble):
		return relation{isSame: true}
	case isSpellingOf(inEvent, rowDouble):
		return relation{how: AlterationRounded, isTelling: true}
	case !inRow.IsInt() && (float32(rowDouble) == float32(eventDouble) || hasFewerDecimals(inEvent, inRow)):
		return relation{how: AlterationRounded}
	}
	return relation{how: AlterationOther}
}

// isSpellingOf reports whether a program would print the double as the number: exactly, in its shortest form, or with 17
// digits.
func isSpellingOf(n *big.Rat, double float64) bool {
	for _, printed := range []*big.Rat{
		new(big.Rat).SetFloat64(double), parseNumber(strconv.FormatFloat(double, 'e', -1, 64)), parseNumber(strconv.FormatFloat(double, 'e', 16, 64)),
	} {
		if printed != nil && printed.Cmp(n) == 0 {
			return true
		}
	}
	return false
}

// hasFewerDecimals reports whether the short number is the long one, rounded or cut.
func hasFewerDecimals(short, long *big.Rat) bool {
	decimals, _ := short.FloatPrec()
	distance := new(big.Rat).Sub(short, long)
	distance.Mul(distance.Abs(distance), new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(decimals)), nil)))
	return distance.Cmp(big.NewRat(1, 1)) < 0
}
