package connector

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// On MySQL the full name of a table begins with its database, and each trial's database has a new name. The settings that
// choose tables get that name. The topics keep the team's name, because predicates, routers and consumers match them.

const (
	databaseListKey   = "database.include.list"
	statementKeyStart = "snapshot.select.statement.overrides."
	// renamingTransform is the alias of the transform that the harness puts before those of the team.
	renamingTransform = "outboxtestTopic"
)

var (
	// tableListKey matches the settings whose items begin with a database.
	tableListKey = lazyregexp.New(`^(table|column)\.(in|ex)clude\.list$|^column\.(mask|truncate|propagate)\.|^datatype\.propagate\.|` +
		`^(message\.key\.columns|signal\.data\.collection|snapshot\.include\.collection\.list|snapshot\.select\.statement\.overrides)$`)
	// qualifiedName splits a name, which may be a pattern, at its first dot that is outside a group and is not repeated.
	qualifiedName = regexp.MustCompile(`^\^?((?:\([^()]*\)|[^(])+?)((?:\\\.|\[\.\]|\.)(?:[^*+?{].*))$`)
	// wholeDatabase matches shop.*, in which the dot is meant to end the database's name.
	wholeDatabase = regexp.MustCompile(`^\^?([\w-]+)(\.[*+].*)$`)
	plainName     = lazyregexp.New(`^[\w-]+$`)
	// listItem matches an item without the space around it. Debezium writes a comma inside a pattern with a backslash.
	listItem = lazyregexp.New(`(?:\\.|[^,;\s])+`)
)

// teamDatabases holds the names, or the patterns, of the databases that a connector captures in production.
type teamDatabases []string

func teamDatabasesOf(settings map[string]string) (team teamDatabases) {
	team = listItem.FindAllString(settings[databaseListKey], -1)
	for _, item := range listItem.FindAllString(settings["table.include.list"]+","+settings["column.include.list"], -1) {
		if database, _, found := cutDatabase(item); found {
			team = append(team, database)
		}
	}
	return team
}

func cutDatabase(name string) (database, rest string, found bool) {
	for _, form := range []*regexp.Regexp{qualifiedName, wholeDatabase} {
		if parts := form.FindStringSubmatch(name); parts != nil {
			return parts[1], parts[2], true
		}
	}
	return "", name, false
}

func (t teamDatabases) contains(database string) bool {
	matches := func(pattern, name string) bool {
		is, err := regexp.MatchString(`(?i)^(?:`+pattern+`)$`, name)
		return err == nil && is
	}
	return slices.ContainsFunc(t, func(own string) bool { return own == database || matches(own, database) || matches(database, own) })
}

// plainNames returns the names that are no patterns.
func (t teamDatabases) plainNames() []string {
	return slices.DeleteFunc(slices.Clone(t), func(name string) bool { return !plainName.MatchString(name) })
}

func (t teamDatabases) renameInList(list, trial string) string {
	return listItem.ReplaceAllStringFunc(list, func(item string) string {
		if database, rest, found := cutDatabase(item); found && t.contains(database) {
			return trial + rest
		}
		return item
	})
}

func (t teamDatabases) renameInSQL(sql, trial string) string {
	for _, name := range t.plainNames() {
		sql = regexp.MustCompile("`"+name+"`\\.|\\b"+name+`\.`).ReplaceAllLiteralString(sql, trial+".")
	}
	return sql
}

// renameDatabase makes the connector capture the trial's database in place of the team's.
func renameDatabase(settings map[string]string, trial string) {
	team := teamDatabasesOf(settings)
	for key, value := range maps.Clone(settings) {
		switch table, isStatement := strings.CutPrefix(key, statementKeyStart); {
		case isStatement:
			delete(settings, key)
			settings[statementKeyStart+team.renameInList(table, trial)] = team.renameInSQL(value, trial)
		case key == "heartbeat.action.query":
			settings[key] = team.renameInSQL(value, trial)
		case tableListKey.MatchString(key):
			settings[key] = team.renameInList(value, trial)
		}
	}
	settings[databaseListKey] = trial
	if names := team.plainNames(); len(names) > 0 {
		const key = "transforms." + renamingTransform
		maps.Copy(settings, map[string]string{
			"transforms":  strings.TrimSuffix(renamingTransform+","+strings.TrimSpace(settings["transforms"]), ","),
			key + ".type": "org.apache.kafka.connect.transforms.RegexRouter", key + ".regex": "(.*)" + trial + "(.*)",
			key + ".replacement": `$1\` + names[0] + "$2", // the backslash keeps a leading digit out of the group's number
		})
	}
}
