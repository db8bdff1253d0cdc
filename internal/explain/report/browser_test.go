//go:build browser

package report

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"testing"
)

// The page is used in Chromium, at the width of a phone, by the script in testdata/drive.html.
func TestThePageInABrowser(t *testing.T) {
	page, mux := pageOf(t, withFiftyRoutes(illustrated(2000, 50, hostile), hostile)), http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir("testdata")))
	mux.HandleFunc("/report", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })
	server := httptest.NewServer(mux)
	defer server.Close()
	flags := []string{
		"--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir=" + t.TempDir(), "--dump-dom", server.URL + "/drive.html",
	}
	if os.Geteuid() == 0 {
		flags = append(flags, "--no-sandbox")
	}
	chrome, _ := exec.LookPath("google-chrome") // GitHub's runners have that one
	out, err := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("CHROMIUM"), chrome, "chromium"), flags...).Output()
	said := regexp.MustCompile(`<output>.*`).Find(out)
	if t.Logf("%d bytes: %s", len(page), said); err != nil || !bytes.Contains(said, []byte("wrong: []")) {
		t.Errorf("the page does not work: %v", err)
	}
}
