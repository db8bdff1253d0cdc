package service

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// RolesBesideApp returns the keys of the consumers, and that of the relay if it is a process of its own.
func RolesBesideApp(m manifest.Manifest) (roles []string) {
	for _, c := range manifest.ConsumersOf(m) {
		roles = append(roles, c.Key)
	}
	if len(m.Relay.Start) > 0 {
		roles = append(roles, manifest.RoleRelay)
	}
	return roles
}

// guessSetupRecipients gives each setup request the process whose port it names, as far as the flags show that.
// With isolation, [watch.Watcher.setupWithRecipients] later sees who listens.
func (svc *Service) guessSetupRecipients(isolates bool) {
	m := &svc.Draft.Manifest
	roleByPort := map[int]string{0: "", svc.Port: ""}
	for i := range m.Setup {
		step := &m.Setup[i]
		if step.Role != "" || LeadToSideService(*m, step) {
			continue
		}
		if _, isKnown := roleByPort[step.Port]; !isKnown {
			roleByPort[step.Port] = svc.guessListener(step.Port, isolates)
		}
		if step.Role = roleByPort[step.Port]; !isolates || step.Port == svc.Port {
			step.Port = 0
		}
	}
}

// LeadToSideService reports whether a side service stands for the step's port, and then makes that the step's role.
func LeadToSideService(m manifest.Manifest, step *manifest.SetupStep) bool {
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
func (svc *Service) guessListener(port int, isolates bool) string {
	pattern, isNamed := regexp.MustCompile(fmt.Sprintf(`^([^/]*[:=])?%d$`, port)), false
	visit := func(text string) string {
		if isNamed = isNamed || pattern.MatchString(text); isolates {
			return text
		}
		return pattern.ReplaceAllString(text, "${1}{{.Port}}")
	}
	roles := RolesBesideApp(svc.Draft.Manifest)
	for _, role := range roles {
		words := svc.Draft.Manifest.Process(role).Start
		for i, word := range words {
			words[i] = visit(word)
		}
		for name, value := range svc.ownEnvByRole[role] {
			svc.ownEnvByRole[role][name] = visit(value)
		}
		for name, v := range svc.GivenEnvByKey[role] {
			v.Value = visit(v.Value)
			svc.GivenEnvByKey[role][name] = v
		}
		if isNamed {
			return role
		}
	}
	if len(roles) == 1 && svc.Port != 0 {
		return roles[0]
	}
	return ""
}
