//go:build withc

package main

// #include <time.h>
import "C"

import "time"

func init() {
	if time.Since(time.Unix(int64(C.time(nil)), 0)).Abs() > time.Hour {
		panic("Go and C disagree about the time")
	}
}
