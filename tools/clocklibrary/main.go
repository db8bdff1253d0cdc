// Command clocklibrary compiles the library of the clock that skips into a folder, for a release archive. The variable CC
// names the compiler.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/clock"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: clocklibrary FOLDER")
	}
	if err := clock.Compile(context.Background(), os.Getenv("CC"), filepath.Join(os.Args[1], clock.ShippedName)); err != nil {
		log.Fatal(err)
	}
}
