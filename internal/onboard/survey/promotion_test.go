package survey

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestAPromotionSpellsTheRoleAsTheServiceDoes(t *testing.T) {
	table := &outboxrow.Table{Name: "users", BareName: "users", Flags: []string{"is_staff"}}
	for columns, want := range map[string]string{
		"role[text]:'ROLE_USER'":                           "UPDATE users SET role = 'ROLE_ADMIN' WHERE name = 'ann'",
		"roles[text]:'{buyer}' is_verified[boolean]:false": "UPDATE users SET roles = '{admin}', is_verified = true WHERE name = 'ann'",
		"is_staff[smallint]:0":                             "UPDATE users SET is_staff = true WHERE name = 'ann'",
		"role[integer]:3 inactive[boolean]:false":          "",
	} {
		row := outboxrow.NewChange(outboxrow.Insert, "users", "users", "name[text]:'ann' "+columns).In(table)
		if got := Promotion([]outboxrow.Change{row}, "ann"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
