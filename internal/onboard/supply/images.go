package supply

import (
	"errors"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Lack is something that this machine does not have, and that an image of the compose file has.
type Lack struct {
	What string
	// DatabaseImage is set if the database lacks it. Otherwise the service's own processes do.
	DatabaseImage string
}

// ErrStartOver ends a recording when [Supplier.StartsOver] has returned true.
var ErrStartOver = errors.New("init starts over with an image")

var (
	missingProgramPattern = lazyregexp.New(`No module named \S+|Cannot find (module|package) \S+|[\w.-]+ is not on the PATH|[\w.-]+: (command )?not found|` +
		`Could not find gem \S+|Bundler::GemNotFound|UnsupportedClassVersionError|requires go >= [\d.]+|vendor/autoload\.php`)
	missingExtensionPattern = lazyregexp.New(`extension "[\w-]+" is not available|could not open extension control file`)
)

// shouldStartOver reports whether a start has failed for the lack of something that an image has, and the caller will use that image.
func (sup *Supplier) shouldStartOver(f *watch.Findings) bool {
	if sup.StartsOver == nil {
		return false
	}
	log := f.Failure.What + "\n" + strings.Join(f.Failure.Evidence, "\n")
	kind := string(sup.svc.Database().Kind)
	if what := missingExtensionPattern.FindString(log); what != "" && sup.svc.Folder.ServerImageByKind[kind] != sup.svc.Draft.Manifest.ServerImages[kind] {
		return sup.StartsOver(Lack{what, sup.svc.Folder.ServerImageByKind[kind]})
	}
	what := missingProgramPattern.FindString(log)
	return what != "" && sup.svc.CanUseImages() && sup.StartsOver(Lack{What: "on this machine, the service fails with: " + what})
}
