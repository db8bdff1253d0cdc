package yamlfile

import "testing"

func TestAByteOrderMarkIsNoPartOfTheText(t *testing.T) {
	for raw, want := range map[string]string{
		"a: ä": "a: ä", "\xef\xbb\xbfa: ä": "a: ä", "\xff\xfea\x00\xe4\x00": "aä", "\xfe\xff\x00a\x00\xe4": "aä", "a\xe4": "a\xe4", "": "",
	} {
		if got := string(ToUTF8([]byte(raw))); got != want {
			t.Errorf("%q is read as %q", raw, got)
		}
	}
}
