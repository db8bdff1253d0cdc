package manifest

import "testing"

func TestAByteOrderMarkIsNoPartOfTheText(t *testing.T) {
	for saved, want := range map[string]string{
		"a: ä": "a: ä", "\xef\xbb\xbfa: ä": "a: ä", "\xff\xfea\x00\xe4\x00": "aä", "\xfe\xff\x00a\x00\xe4": "aä", "a\xe4": "a\xe4", "": "",
	} {
		if got := string(UTF8([]byte(saved))); got != want {
			t.Errorf("%q is read as %q", saved, got)
		}
	}
}
