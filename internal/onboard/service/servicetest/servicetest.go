// Package servicetest makes services from files, for the tests of init's stages.
package servicetest

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
)

// Test is what this package needs of a *testing.T.
type Test interface {
	Helper()
	Fatal(...any)
	TempDir() string
	Context() context.Context
}

// In returns the service of a new folder with the files.
func In(t Test, files map[string]string) *service.Service {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	svc, err := service.New(t.Context(), dir, "shop")
	if err != nil {
		t.Fatal(err)
	}
	return svc
}

// Prepared is [In] after the user has given a start command and a request.
func Prepared(t Test, isolates bool, files map[string]string) *service.Service {
	t.Helper()
	svc := In(t, files)
	if err := errors.Join(svc.Set(service.Start, "./service --listen :8080"), svc.Set(service.Request, "curl localhost:8080/orders -d sku=a")); err != nil {
		t.Fatal(err)
	}
	svc.Prepare(isolates)
	return svc
}
