package target

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnlyRedirectsWithinTheInstanceAreFollowed(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another server was asked") }))
	defer other.Close()
	pages := http.NewServeMux()
	pages.HandleFunc("/metrics/", func(http.ResponseWriter, *http.Request) {})
	pages.Handle("/away", http.RedirectHandler(other.URL, http.StatusFound))
	pages.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	own := httptest.NewServer(pages)
	defer own.Close()
	client := own.Client()
	client.CheckRedirect = followOwnRedirects
	for path, want := range map[string]int{"/metrics": http.StatusOK, "/away": http.StatusFound, "/loop": http.StatusFound} {
		response, err := client.Get(own.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		if _ = response.Body.Close(); response.StatusCode != want {
			t.Errorf("%s ends with status %d, want %d", path, response.StatusCode, want)
		}
	}
}
