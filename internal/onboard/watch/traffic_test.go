package watch

import "testing"

func TestOnlyTheCodeOfAnErrorShowsAMissingTable(t *testing.T) {
	for text, want := range map[string]bool{
		`42P01: relation "orders" does not exist`:              true,
		`ERROR: schema "shop" does not exist (SQLSTATE 3F000)`: true,
		`22P02: invalid input syntax for type uuid: "A3F0001"`: false,
	} {
		var seen traffic
		if seen.noteError(text); (seen.missingTableError != "") != want {
			t.Errorf("%s: want a missing table to be %v", text, want)
		}
	}
}
