//go:build !linux

package wire

import "errors"

func blackhole(string) error {
	return errors.New("only Linux lets a process drop its sockets' packets")
}
