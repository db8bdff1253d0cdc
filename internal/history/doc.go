// Package history defines the record of one trial: its events, and the file that holds them. [View] sorts a
// history by subject for all its readers. The package also measures how long a process has had to do its work. It
// judges nothing. The package properties exports the types that other programs need.
package history
