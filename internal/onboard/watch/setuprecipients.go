package watch

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// setupWithRecipients returns the setup steps, each with the role that listens on its port. A port on which nobody
// listens was that of a proxy, so its requests go to the app.
func (w *Watcher) setupWithRecipients(ctx context.Context) ([]manifest.SetupStep, error) {
	steps, patience := slices.Clone(w.Setup), UsualPollTime
	roles := append([]string{manifest.RoleApp}, service.RolesBesideApp(w.Target.Manifest)...)
	if len(roles) == 1 {
		patience = QuietTime
	}
	for i := range steps {
		step, listener := &steps[i], -1
		if step.Port == 0 || service.LeadToSideService(w.Target.Manifest, step) {
			continue
		}
		if err := w.Await(ctx, patience, func() (bool, error) {
			listener = slices.IndexFunc(roles, func(role string) bool { return slices.Contains(w.InstanceOf(role).ListeningPorts(), step.Port) })
			return listener >= 0 || !w.Target.Isolate, nil
		}); err != nil {
			return nil, err
		}
		switch step.Role = ""; {
		case listener < 0:
			w.OnProgress(fmt.Sprintf("no process is seen to listen on port %d, so %s goes to the app", step.Port, step.Name()))
			step.Port, patience = 0, 0
		case listener > 0:
			step.Role = roles[listener]
		case step.Port == w.Target.App.Port:
			step.Port = 0
		}
	}
	return steps, nil
}
