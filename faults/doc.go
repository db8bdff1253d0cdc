// Package faults describes the failures that outboxtest can inject. A [Fault] is injected at a fixed time or at a
// [Point]. A point is one stage of one request, such as just before the relay's first commit reaches Postgres.
// Faults are plain data. Scenario files, the command line, histories and reports all use the same notation for
// them.
//
// This package does not inject faults. Internal packages inject them into connections and processes.
package faults
