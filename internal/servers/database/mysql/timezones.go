package mysql

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"
)

// zoneFolder is where Linux and macOS keep the time zones.
const zoneFolder = "/usr/share/zoneinfo"

// timeZoneSQL returns the statements that teach a new server this machine's named time zones, one on each line. The official
// images know them too. The servers' own tool for this is not in the packages that we ask for.
func timeZoneSQL() string {
	var sql strings.Builder
	sql.WriteString("USE mysql;\nSTART TRANSACTION;\n")
	zones, idByContent := os.DirFS(zoneFolder), map[string]int{}
	_ = fs.WalkDir(zones, ".", func(name string, entry fs.DirEntry, err error) error { // a machine may have no zones
		if err == nil && entry.IsDir() && slices.Contains([]string{"posix", "right"}, name) { // these repeat all zones
			return fs.SkipDir
		}
		content, _ := fs.ReadFile(zones, name)
		zone, err := time.LoadLocationFromTZData(name, content)
		if err != nil { // the folder has other files too
			return nil
		}
		id, isKnown := idByContent[string(content)]
		if !isKnown {
			id = len(idByContent) + 1
			idByContent[string(content)] = id
			writeZone(&sql, id, zone)
		}
		fmt.Fprintf(&sql, "INSERT IGNORE INTO time_zone_name VALUES (x'%x', %d);\n", name, id)
		return nil
	})
	return sql.String() + "COMMIT;\n"
}

// writeZone writes the changes of a zone's offset in the years that a TIMESTAMP can hold.
func writeZone(sql io.Writer, id int, zone *time.Location) {
	var periods, types, transitions []string
	for at := time.Unix(0, 0).In(zone); !at.IsZero() && at.Year() < 2038; at = nextZoneChange(at) {
		abbreviation, offset := at.Zone()
		period := fmt.Sprintf("%d, %t, x'%x'", offset, at.IsDST(), abbreviation)
		if !slices.Contains(periods, period) {
			types, periods = append(types, fmt.Sprintf("(%d, %d, %s)", id, len(periods), period)), append(periods, period)
		}
		transitions = append(transitions, fmt.Sprintf("(%d, %d, %d)", id, at.Unix(), slices.Index(periods, period)))
	}
	fmt.Fprintf(sql, "INSERT INTO time_zone VALUES (%d, 'N');\n", id)
	fmt.Fprintf(sql, "INSERT INTO time_zone_transition_type VALUES %s;\n", strings.Join(types, ", "))
	fmt.Fprintf(sql, "INSERT INTO time_zone_transition VALUES %s;\n", strings.Join(transitions, ", "))
}

// nextZoneChange returns the zero time if the zone never changes again.
func nextZoneChange(at time.Time) time.Time {
	_, end := at.ZoneBounds()
	if !end.IsZero() && !end.After(at) { // where a rule gives the changes, Go ends a leap year one day early
		return at.Add(24 * time.Hour)
	}
	return end
}
