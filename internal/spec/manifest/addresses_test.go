package manifest

import (
	"strconv"
	"testing"
)

func TestANumberNamesItsOrder(t *testing.T) {
	tokens := []string{"o01", "o", "7", "order1000000", "s2o1"}
	for n := range 10_000 {
		tokens = append(tokens, "o"+strconv.Itoa(n), "b"+strconv.Itoa(n))
	}
	finder := NewOrderFinder(tokens)
	for _, token := range tokens {
		number := Number(token)
		if _, err := strconv.ParseInt(number, 10, 32); err != nil || len(number) != 10 {
			t.Fatalf("%s has the number %s: %v", token, number, err)
		}
		if got, err := finder.Find("ref[integer]:" + number + " n[integer]:1"); got != token || err != nil {
			t.Fatalf("%s of %s names %q: %v", number, token, got, err)
		}
	}
	if got, _ := finder.Find(Number("o1") + "000"); got != "" {
		t.Errorf("a longer number names %s", got)
	}
}
