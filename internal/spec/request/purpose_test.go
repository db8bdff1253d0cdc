package request

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestTheFirstWriteAfterTheLogin(t *testing.T) {
	for text, want := range map[string]int{
		"POST /register,POST /login,GET /form,POST /carts,POST /orders": 3,
		"POST /register,POST /orders":                                   0,
		"POST /orders,POST /login,POST /pay":                            0,
		"GET /form,POST /signup,POST /login":                            1,
		"POST /login":                                                   0,
	} {
		var list []manifest.Request
		for line := range strings.SplitSeq(text, ",") {
			list = append(list, manifest.Request{HTTP: line})
		}
		if got := FirstWriteAfterLogin(list); got != want {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
}
