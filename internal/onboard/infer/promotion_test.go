package infer

import "testing"

func TestAPromotionSpellsTheRoleAsTheServiceDoes(t *testing.T) {
	for columns, want := range map[string]string{
		"role[text]:'ROLE_USER'":                           "UPDATE notes SET role = 'ROLE_ADMIN' WHERE name = 'o2'",
		"roles[text]:'{buyer}' is_verified[boolean]:false": "UPDATE notes SET roles = '{admin}', is_verified = true WHERE name = 'o2'",
		"role[integer]:3 inactive[boolean]:false":          "",
	} {
		seen := service{changes: []string{"INSERT notes name[text]:'TOKEN' " + columns}}.watch()
		if got := seen.Promotion("o2"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
