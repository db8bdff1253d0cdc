// Command clockbuild is "go build" with the overlay of package goclock. An outboxtest that is built so runs its built-in
// targets on the clock that skips. The harness and its servers keep the real time, because nothing starts them on a clock.
package main

import (
	"context"
	"log"
	"os"
	"os/exec"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func main() {
	ctx, build := context.Background(), proc.Spec{Argv: append([]string{"go", "build"}, os.Args[1:]...), Env: os.Environ()}
	overlay := goclock.For(ctx, build)
	if overlay == nil {
		log.Fatal("this toolchain cannot build for the clock that skips: docs/guides/clock.md says what it needs")
	}
	build = overlay.Apply(build)
	cmd := exec.CommandContext(ctx, build.Argv[0], build.Argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = build.Env, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		log.Fatal(err)
	}
}
