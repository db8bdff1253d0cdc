package manifest

import (
	"fmt"
	"regexp"
	"testing"
)

func TestFreshValuesDifferAndKeepTheirShape(t *testing.T) {
	for like, shape := range map[string]string{
		"ORD-1001": `ORD-\d{4}`, "ann@shop.test": `[a-z]{3}@shop\.test`, "4711": `[1-9]\d{3}`, "+4915112345": `\+\d{10}`, "Zoë B": `[A-Z][a-z]ë [A-Z]`,
	} {
		pattern, isSeen := regexp.MustCompile("^"+shape+"$"), map[string]bool{}
		for n := 1; n <= 1000; n++ {
			fresh := Fresh(fmt.Sprint("o", n), like)
			if isSeen[fresh] || !pattern.MatchString(fresh) {
				t.Fatalf("order %d has got %q for %q", n, fresh, like)
			}
			isSeen[fresh] = true
		}
	}
}

// Stored histories have these values.
func TestTheUUIDOfATokenIsOfVersion5(t *testing.T) {
	if got := UUID("o1"); got != "41771cbc-a5d4-5278-8d5a-5f54620ac98f" {
		t.Errorf("got %s", got)
	}
}
