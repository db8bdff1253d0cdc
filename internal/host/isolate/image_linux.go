package isolate

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
)

// ask is [keeper.call] for a request whose failure needs no explanation.
func (k *keeper) ask(q inside.Request, fds ...int) (inside.Reply, []int, error) {
	r, received, err := k.call(q, fds...)
	if err == nil && r.FailedStep != "" {
		err = fmt.Errorf("cannot %s: %s", r.FailedStep, r.Failure)
	}
	return r, received, err
}

func (k *keeper) do(q inside.Request, fds ...int) error {
	_, _, err := k.ask(q, fds...)
	return err
}

func (k *keeper) mountImage(image *Image) error {
	if err := k.do(inside.Request{Image: &inside.ImageRequest{Folder: image.Folder, Layer: image.Layer, Hostname: image.Hostname}}); err != nil {
		return fmt.Errorf("%w; an unpacked image needs Linux 5.11 or newer with overlayfs", err)
	}
	return image.mountAll(k)
}

func (k *keeper) bind(source, target string) error {
	return k.do(inside.Request{Attach: &inside.AttachRequest{Source: source, Target: target}})
}

func (k *keeper) writeFiles(contentByPath map[string]string) error {
	return k.do(inside.Request{Files: contentByPath})
}

func (k *keeper) findProgram(program, dir, searchPath string) (string, error) {
	r, _, err := k.call(inside.Request{Find: &inside.FindRequest{Program: program, Dir: dir, SearchPath: searchPath}})
	if err == nil && r.FailedStep != "" {
		err = errors.New(r.Failure)
	}
	return r.Path, err
}

func startVolumeKeeper(ctx context.Context, o Options) (*keeper, error) {
	return spawnKeeper(ctx, o, overlays)
}

// startChrootKeeper returns a keeper that can mount more folders at any time, and whose programs cannot.
func startChrootKeeper(ctx context.Context, o Options) (*keeper, error) {
	k, err := spawnKeeper(ctx, o, overlays)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(k.mountImage(o.Image), k.do(inside.Request{WithholdsCapabilities: true})); err != nil {
		return nil, errors.Join(err, k.close())
	}
	return k, nil
}

// startViewKeeper returns a keeper whose programs have this machine's network, and see the overlays.
func startViewKeeper(ctx context.Context, o Options) (*keeper, error) {
	k, err := spawnKeeper(ctx, o, 0)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(o.Folders.mountAll(k), k.do(inside.Request{WithholdsCapabilities: true})); err != nil {
		return nil, errors.Join(err, k.close())
	}
	return k, nil
}

func (k *keeper) memoryKeepsAttributes(emptyDir string) (bool, error) {
	r, _, err := k.ask(inside.Request{ProbeMemory: emptyDir})
	return r.KeepsAttributes, err
}

func (k *keeper) mountVolume(v Volume, layer, disk string) (isFile bool, _ error) {
	r, _, err := k.ask(inside.Request{Volume: &inside.VolumeRequest{Layer: layer, Disk: disk, Root: v.Root, Path: v.Path}})
	return r.IsFile, err
}

// lend mounts a path of this keeper in another.
func (k *keeper) lend(path string, to *keeper, target string) error {
	_, mounts, err := k.ask(inside.Request{Lend: path})
	if err != nil {
		return err
	}
	defer inside.CloseAll(mounts)
	return to.do(inside.Request{Attach: &inside.AttachRequest{Target: target}}, mounts...)
}

// fromOutside returns the path by which the harness reaches one of the keeper's.
func (k *keeper) fromOutside(path string) string {
	return fmt.Sprintf("/proc/%d/root%s", k.process.Pid(), path)
}
