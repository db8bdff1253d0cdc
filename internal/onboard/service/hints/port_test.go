package hints

import (
	"strings"
	"testing"
)

func TestACommandShowsTheOwnersPort(t *testing.T) {
	for command, want := range map[string][2]int{
		"python3 manage.py runserver":         {8000, 0},
		"flask --app shop run":                {5000, 0},
		"python3 shop.py":                     {0, 0},
		"e2e --url=http://localhost:4000/api": {0, 4000},
		"e2e --db=postgres://localhost:5432":  {0, 0},
	} {
		if words := strings.Fields(command); [2]int{UsualPort(words), LocalPort(words)} != want {
			t.Errorf("%s: got %d and %d", command, UsualPort(words), LocalPort(words))
		}
	}
}
