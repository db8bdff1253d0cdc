package story

import "testing"

func TestAnEmptyAnswerOfAJDBCClientNamesSpringsIssue(t *testing.T) {
	h, property, v := recorded(t, "spring-answers-200")
	expect(t, "no body", ExplainViolation(h, property, v), okAfterError, "34481", "@ExceptionHandler")
	for _, e := range h {
		if e.Answer != nil {
			e.Answer.Body = "{}"
		}
	}
	expect(t, "a body", ExplainViolation(h, property, v), okAfterError, "!Spring")
}
