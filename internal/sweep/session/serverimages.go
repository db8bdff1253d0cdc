package session

import (
	"context"
	"errors"
	"os"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// serverImages opens each image of a server once for all jobs. It also keeps each failure, because a pull may take long to fail.
type serverImages struct {
	mu           sync.Mutex
	resultByName map[string]openedImage
}

type openedImage struct {
	programs *isolate.Chroot
	err      error
}

// imageOpener returns the value of [stack.Options.OpenImage]. The function installClock may be nil.
func (s *Session) imageOpener(installClock func() (*clock.Library, error)) func(context.Context, string) (*isolate.Chroot, error) {
	images := s.serverImages
	return func(ctx context.Context, name string) (*isolate.Chroot, error) {
		shared := []string{s.Dir}
		if installClock != nil {
			if _, err := installClock(); err == nil {
				shared = append(shared, s.clockDir)
			}
		}
		images.mu.Lock()
		defer images.mu.Unlock()
		result, isKnown := images.resultByName[name]
		if !isKnown {
			if result.programs, result.err = s.openServerImage(ctx, name, shared); result.err == nil || ctx.Err() == nil {
				images.resultByName[name] = result
			}
		}
		return result.programs, result.err
	}
}

func (s *Session) openServerImage(ctx context.Context, name string, shared []string) (_ *isolate.Chroot, err error) {
	if isolate.Check(ctx, s.RoleCommand) != nil { // before minutes go into the pull
		return nil, errors.New("this machine cannot isolate a process")
	}
	o := isolate.ChrootOptions{SelfCommand: s.RoleCommand, Guard: s.Guard}
	if o.Folder, o.Env, err = s.containers.UnpackServer(ctx, name); err != nil {
		return nil, err
	}
	if o.OtherUser, err = server.UnprivilegedUser(s.Dir); err != nil {
		return nil, err
	}
	if o.Layer, err = os.MkdirTemp(s.Dir, "image-"); err != nil {
		return nil, err
	}
	programs, err := isolate.OpenChroot(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := programs.Share(shared...); err != nil {
		return nil, errors.Join(err, programs.Close())
	}
	return programs, nil
}

func (i *serverImages) close() (err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, result := range i.resultByName {
		err = errors.Join(err, result.programs.Close())
	}
	clear(i.resultByName)
	return err
}
