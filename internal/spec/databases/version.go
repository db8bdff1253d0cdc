package databases

import "strings"

// IsOfSeries reports whether a server's version, such as 16.4 or 17beta1, begins with the numbers of the series. No version is of the
// empty series.
func IsOfSeries(version, series string) bool {
	rest, hasPrefix := strings.CutPrefix(version, series)
	return series != "" && hasPrefix && rest == strings.TrimLeft(rest, "0123456789")
}
