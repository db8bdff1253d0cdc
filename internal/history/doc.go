// Package history defines the events that record one trial, and the file format for these events. [View] groups
// the events of a history by topic, and derives each [Exchange] once for all who read it. [Traffic] adds what the choice
// of faults needs. The package also measures how much time a process has had to do its work. It decides no verdict.
// Other programs use these types through the package properties.
package history
