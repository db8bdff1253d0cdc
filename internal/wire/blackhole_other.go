//go:build !linux

package wire

import "errors"

func dropAllPacketsAt(string) error {
	return errors.New("only Linux lets a process drop its sockets' packets")
}
