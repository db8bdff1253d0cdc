// This program prints the time, waits for an hour, and prints the time again.
package main

import (
	_ "os" // as every service has
	"runtime"
	"sync/atomic"
	"time"

	"a.test/waiter/early"
)

func main() {
	runtime.GOMAXPROCS(1)
	timer := time.NewTimer(time.Hour)
	println(early.Start.Unix())
	<-timer.C
	// This loop ends only if the thread that preempts goroutines has noticed the skip too.
	var hasRun atomic.Bool
	go hasRun.Store(true)
	for !hasRun.Load() {
	}
	println(time.Now().Unix())
}
