package engine

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestWithLabels(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"no line after it", "FROM scratch", "FROM scratch\nLABEL"},
		{"each stage", "# syntax=x\nARG V=1\nfrom go:$V AS build\nRUN make\n\nFROM scratch\nCOPY --from=build /a /a\n",
			"# syntax=x\nARG V=1\nfrom go:$V AS build\nLABEL\nRUN make\n\nFROM scratch\nLABEL\nCOPY --from=build /a /a\n"},
		{"over several lines", "FROM \\\n# the newest\n\n  scratch \\ \n AS a\nRUN a \\\n  FROM b\n", "FROM \\\n# the newest\n\n  scratch \\ \n AS a\nLABEL\nRUN a \\\n  FROM b\n"},
		{"a file in it", "FROM a\nCOPY <<-\"END\" /q.sql\n\tSELECT 1\n\tFROM orders\n\tEND\nFROM b\n", "FROM a\nLABEL\nCOPY <<-\"END\" /q.sql\n\tSELECT 1\n\tFROM orders\n\tEND\nFROM b\nLABEL\n"},
		{"a shift is no file", "FROM a\nRUN echo $((1<<N))\nFROM b\n", "FROM a\nLABEL\nRUN echo $((1<<N))\nFROM b\nLABEL\n"},
		{"another escape", "# escape=`\nFROM `\n a\n", "# escape=`\nFROM `\n a\nLABEL\n"},
		{"broken", "FROM a\nRUN cat <<END\n", "FROM a\nRUN cat <<END\n"},
		{"of Windows", "\ufeffFROM a\r\nRUN b\r\n", "\ufeffFROM a\r\nLABEL\nRUN b\r\n"},
		{"none", "", ""},
	} {
		if got := addLabelsToDockerfile(c.text, nil); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
	if got := addLabelsToDockerfile("FROM a", map[string]string{"b": `"2" 3`, "a": "1"}); got != "FROM a\nLABEL \"a\"=\"1\" \"b\"=\"\\\"2\\\" 3\"" {
		t.Errorf("got %s", got)
	}
}

// TestReplaced: one file of an archive has another text, though it was a link, and the
// rest is as it was.
func TestReplaced(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, h := range []*tar.Header{
		{Name: "sub/", Typeflag: tar.TypeDir, Mode: 0o700}, {Name: "sub/Dockerfile", Typeflag: tar.TypeSymlink, Linkname: "../x"},
		{Name: "x", Typeflag: tar.TypeReg, Size: 3, Mode: 0o640},
	} {
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Write([]byte("old")); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	whole := archive.Bytes()
	var got []string
	r := tar.NewReader(replaceInTar(bytes.NewReader(whole), "./sub/Dockerfile", "new text"))
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, h.Name+"="+string(text))
	}
	if want := "sub/= sub/Dockerfile=new text x=old"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if _, err := io.ReadAll(replaceInTar(bytes.NewReader(whole[:600]), "x", "")); err == nil {
		t.Error("an archive without its end was taken")
	}
}
