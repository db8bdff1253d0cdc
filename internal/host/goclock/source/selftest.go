//go:build ignore

// This program waits for three days. It ends well only if its timers and both of its clocks follow the skips.
package main

import (
	"os"
	"time"
)

const day = 24 * time.Hour

func main() {
	silent, writer, err := os.Pipe()
	check(err == nil, "it cannot make a pipe")
	defer writer.Close()
	begin := time.Now()

	time.Sleep(day)
	<-time.NewTicker(day).C
	check(silent.SetReadDeadline(time.Now().Add(day)) == nil, "it cannot set a deadline")
	_, err = silent.Read(make([]byte, 1))
	check(os.IsTimeout(err), "a read did not time out")

	end := time.Now()
	monotonic, wall := end.Sub(begin), end.Round(0).Sub(begin)
	check(monotonic >= 3*day, "the monotonic clock did not follow")
	check((wall-monotonic).Abs() < day/2, "the wall clock did not follow")
}

func check(isTrue bool, otherwise string) {
	if !isTrue {
		println(otherwise)
		os.Exit(1)
	}
}
