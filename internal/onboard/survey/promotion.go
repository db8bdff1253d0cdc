package survey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	rightPattern      = lazyregexp.New(`(?i)(admin|staff|superuser|verified|confirmed|activated|enabled|(^|_|is)active)$`)
	roleColumnPattern = lazyregexp.New(`(?i)^(user_?)?roles?$`)
	// roleWordPattern matches the last word of USER, ROLE_USER or {user}.
	roleWordPattern = lazyregexp.New(`[A-Za-z]+(\W*)$`)
)

// Promotion returns the statement that makes a new account a verified administrator, or "". The account is the row with one
// of these names.
func Promotion(changes []outboxrow.Change, names ...string) string {
	for _, c := range changes {
		i := slices.IndexFunc(c.Row, func(column outboxrow.Column) bool { return slices.Contains(names, column.Value) })
		if rights := rightsFor(c); c.Adds() && i >= 0 && len(rights) > 0 {
			return fmt.Sprintf("UPDATE %s SET %s WHERE %s = %s", c.Definition.Name, strings.Join(rights, ", "), c.Definition.SQL(c.Row[i].Name), c.Definition.Literal(c.Row[i].Value))
		}
	}
	return ""
}

func rightsFor(account outboxrow.Change) (assignments []string) {
	for _, c := range account.Row {
		switch isOff := c.Value == "false" || c.Value == "0" && slices.Contains(account.Definition.Flags, c.Name); {
		case isOff && rightPattern.MatchString(c.Name):
			assignments = append(assignments, account.Definition.SQL(c.Name)+" = true")
		case roleColumnPattern.MatchString(c.Name) && roleWordPattern.MatchString(c.Value):
			admin := "Admin"
			switch c.Value {
			case strings.ToUpper(c.Value):
				admin = "ADMIN"
			case strings.ToLower(c.Value):
				admin = "admin"
			}
			assignments = append(assignments, account.Definition.SQL(c.Name)+" = "+account.Definition.Literal(roleWordPattern.ReplaceAllString(c.Value, admin+"$1")))
		}
	}
	return assignments
}
