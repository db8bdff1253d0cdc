//go:build !linux

package outer

import "errors"

func runBridge() error {
	return errors.New("only the Linux build can be the first process of a container")
}
