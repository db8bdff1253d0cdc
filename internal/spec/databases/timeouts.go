package databases

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// unseenTransactionTimeout stands for a value that is bound to a parameter. It is the longest for which a trial can wait.
const unseenTransactionTimeout = 5 * time.Minute

var transactionTimeoutPattern = lazyregexp.New(`(?i)(?:idle_in_transaction_session|transaction)_timeout[\x00\s=,'"]+(?:to\s+'?)?(\$?[\d.]+) *(us|ms|s|min|h|d)?`)

// LongestTransactionTimeout returns the longest time after which the settings in a text let PostgreSQL end an idle transaction, or 0.
// The text is a startup message, SQL, or a list of NAME=value.
func LongestTransactionTimeout(text []byte) (longest time.Duration) {
	if !bytes.Contains(text, []byte("_timeout")) && !bytes.Contains(text, []byte("_TIMEOUT")) {
		return 0
	}
	units := map[string]time.Duration{"us": time.Microsecond, "": time.Millisecond, "ms": time.Millisecond, "s": time.Second, "min": time.Minute, "h": time.Hour, "d": 24 * time.Hour}
	for _, match := range transactionTimeoutPattern.FindAllStringSubmatch(string(text), -1) {
		if count, err := strconv.ParseFloat(match[1], 64); err == nil {
			longest = max(longest, time.Duration(count*float64(units[strings.ToLower(match[2])])))
		} else {
			longest = max(longest, unseenTransactionTimeout)
		}
	}
	return longest
}
