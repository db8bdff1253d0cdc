package watch

import (
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// noteIfAppReadsDotenv follows the start of the app, which no other process runs beside.
func (w *Watcher) noteIfAppReadsDotenv() {
	if w.dotenvOpens.Take() > 0 {
		w.Found.DotenvReaders = append(w.Found.DotenvReaders, manifest.RoleApp)
	}
}

// FinishDotenvReaders has to come before any restart. The kernel does not say who has opened a file, so the programs that start together
// count only if there is an open for each of them.
func (w *Watcher) FinishDotenvReaders() {
	others := service.ProgramsAfterApp(w.Target.Manifest)
	if w.dotenvOpens.Take() >= len(others) {
		w.Found.DotenvReaders = append(w.Found.DotenvReaders, others...)
	}
	w.dotenvOpens.Close()
	w.dotenvOpens = nil
}
