package watch

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// rolesBesideApp returns the keys of the consumers, and that of the relay if it is a process of its own.
func rolesBesideApp(m manifest.Manifest) (roles []string) {
	for _, c := range manifest.ConsumersOf(m) {
		roles = append(roles, c.Key)
	}
	if len(m.Relay.Start) > 0 {
		roles = append(roles, manifest.RoleRelay)
	}
	return roles
}

// guessSetupRecipients gives each setup request the process whose port it names, as far as the flags show that.
// With isolation, [watcher.setupWithRecipients] later sees who listens.
func (in *Init) guessSetupRecipients(isolates bool) {
	m := &in.Draft.Manifest
	roleByPort := map[int]string{0: "", in.port: ""}
	for i := range m.Setup {
		step := &m.Setup[i]
		if step.Role != "" || leadToSideService(*m, step) {
			continue
		}
		if _, isKnown := roleByPort[step.Port]; !isKnown {
			roleByPort[step.Port] = in.guessListener(step.Port, isolates)
		}
		if step.Role = roleByPort[step.Port]; !isolates || step.Port == in.port {
			step.Port = 0
		}
	}
}

// leadToSideService reports whether a side service stands for the step's port, and then makes that the step's role.
func leadToSideService(m manifest.Manifest, step *manifest.SetupStep) bool {
	for name, service := range m.Services {
		if !slices.Contains(service.Replaces, step.Port) {
			continue
		}
		if host := step.Headers["Host"]; host != "" { // a login server writes it into its tokens, and the app checks it
			step.Headers["Host"] = strings.ReplaceAll(host, "{{.Port}}", strconv.Itoa(step.Port))
		}
		step.Role, step.Port = manifest.ServiceKey(name), 0
		return true
	}
	return false
}

// guessListener returns the role whose command or variables have the port, or else the only role beside the app, or "".
// Without isolation no port is fixed, so the role gets the trial's port in its place.
func (in *Init) guessListener(port int, isolates bool) string {
	pattern, isNamed := regexp.MustCompile(fmt.Sprintf(`^([^/]*[:=])?%d$`, port)), false
	visit := func(text string) string {
		if isNamed = isNamed || pattern.MatchString(text); isolates {
			return text
		}
		return pattern.ReplaceAllString(text, "${1}{{.Port}}")
	}
	roles := rolesBesideApp(in.Draft.Manifest)
	for _, role := range roles {
		words := in.Draft.Manifest.Process(role).Start
		for i, word := range words {
			words[i] = visit(word)
		}
		for name, value := range in.ownEnvByRole[role] {
			in.ownEnvByRole[role][name] = visit(value)
		}
		for name, v := range in.givenEnvByKey[role] {
			v.value = visit(v.value)
			in.givenEnvByKey[role][name] = v
		}
		if isNamed {
			return role
		}
	}
	if len(roles) == 1 && in.port != 0 {
		return roles[0]
	}
	return ""
}

// setupWithRecipients returns the setup steps, each with the role that listens on its port. A port on which nobody
// listens was that of a proxy, so its requests go to the app.
func (w *watcher) setupWithRecipients(ctx context.Context) ([]manifest.SetupStep, error) {
	steps, patience := slices.Clone(w.Setup), usualPollTime
	roles := append([]string{manifest.RoleApp}, rolesBesideApp(w.Target.Manifest)...)
	if len(roles) == 1 {
		patience = quietTime
	}
	for i := range steps {
		step, listener := &steps[i], -1
		if step.Port == 0 || leadToSideService(w.Target.Manifest, step) {
			continue
		}
		if err := w.await(ctx, patience, func() (bool, error) {
			listener = slices.IndexFunc(roles, func(role string) bool { return slices.Contains(w.instanceOf(role).ListeningPorts(), step.Port) })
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
