// Package faults describes what can go wrong. A [Fault] is injected at a [Point], which is
// a [Moment] of one exchange on one [Link], or at a time on the clock. Faults are plain data,
// and they are written the same way in scenario files, on the command line, in histories and in reports.
//
// This package injects nothing. Internal packages do that, on the connections and on the processes.
package faults
