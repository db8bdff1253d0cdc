package sqlfile

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// referencePrefix begins a command that no client has, so nothing can take a reference for an empty file.
const referencePrefix = `\outboxtest-file `

var addsRowsPattern = lazyregexp.New(`(?im)(^|;)\s*(insert\s|replace\s+into\s|copy\s)`)

// Reference returns what stands in for the text of a file that stays on the disk.
func Reference(name string, checksum uint32) string {
	return fmt.Sprintf("%s%08x %s", referencePrefix, checksum, name)
}

// IsReference reports whether a text is a [Reference].
func IsReference(text string) bool { return strings.HasPrefix(text, referencePrefix) }

// ReferredName returns the name in a [Reference].
func ReferredName(reference string) string {
	_, name, _ := strings.Cut(strings.TrimPrefix(reference, referencePrefix), " ")
	return name
}

// MayAddRows reports whether a file seems to hold data.
func MayAddRows(text string) bool { return IsReference(text) || addsRowsPattern.MatchString(text) }
