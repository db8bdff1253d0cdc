package request

import (
	"encoding/json"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var goodNewsPattern = lazyregexp.New(`^(true|0|200|(?i:ok|success))$`)

// SuccessRule returns a condition on the field by which the answers say that their request has worked, or "" if they have none.
// A service with such a field reports its errors there too, and with the status of a success. All answers must agree, because a
// field such as code may hold a number of the order.
func SuccessRule(bodies ...[]byte) (rule string) {
	for i, body := range bodies {
		own := successRuleOf(body)
		if i > 0 && own != rule {
			return ""
		}
		rule = own
	}
	return rule
}

func successRuleOf(body []byte) (rule string) {
	var fields map[string]any
	_ = json.Unmarshal(body, &fields) // any other body has no fields
	for _, name := range []string{"code", "status", "ok", "success"} {
		if value := fmt.Sprint(fields[name]); goodNewsPattern.MatchString(value) {
			rule = "body:$." + name + " == " + value
		}
	}
	return rule
}
