// Package history defines the events that record one trial, and the file format for these events. [View] groups
// the events of a history by topic. The package also measures how much time a process has had to do its work. The
// package decides no verdict. Other programs use these types through the package properties.
package history
