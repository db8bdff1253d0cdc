package request

import "testing"

func TestSuccessRule(t *testing.T) {
	for body, want := range map[string]string{
		`{"success":true}`:          "body:$.success == true",
		`{"code":0,"data":{"a":1}}`: "body:$.code == 0",
		`{"status":"OK"}`:           "body:$.status == OK",
		`{"status":"pending"}`:      "",
		`{"success":false}`:         "",
		`[{"ok":true}]`:             "",
		`ok`:                        "",
	} {
		if got := SuccessRule([]byte(body)); got != want {
			t.Errorf("%s: got %q, want %q", body, got, want)
		}
	}
}

func TestAnswersThatDifferHaveNoSuccessRule(t *testing.T) {
	for second, want := range map[string]string{`{"code":0,"id":2}`: "body:$.code == 0", `{"code":1}`: "", `{"code":200}`: ""} {
		if got := SuccessRule([]byte(`{"code":0}`), []byte(second)); got != want {
			t.Errorf("%s: got %q, want %q", second, got, want)
		}
	}
}
