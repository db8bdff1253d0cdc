package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// Service is a side service: something besides PostgreSQL and the broker that a role needs, such as Redis or a stub
// of a payment provider. Each trial starts it afresh, and no fault is injected into it.
type Service struct {
	Process `yaml:",inline"`
	// Replaces lists the ports at which roles in a network of their own reach the service.
	Replaces []int `yaml:"replaces,omitempty"`
	// ComposeName is the name that the service has in its compose file, if it comes from one.
	ComposeName string `yaml:"-"`
}

// ServiceAddress is the address of a side service, as one process sees it.
type ServiceAddress struct {
	Host, Port, Addr string
}

// SetupStep is a request, or an SQL statement, that runs once in each trial before the first order.
type SetupStep struct {
	Request `yaml:",inline"`
	// SQL runs on the trial's database, and may contain templates. For Save, the first row of its result is a JSON body.
	SQL string `yaml:"sql,omitempty"`
	// Role is the key of the process that gets the request, such as consumer or services.login. The default is the app.
	Role string `yaml:"role,omitempty"`
	// Port replaces the role's own port, for a role that has a network of its own.
	Port int `yaml:"port,omitempty"`
}

// ServiceNames returns the names of the side services, sorted.
func (m Manifest) ServiceNames() []string { return slices.Sorted(maps.Keys(m.Services)) }

// ServiceKey returns the manifest key of a side service, such as services.redis.
func ServiceKey(name string) string { return yamlfile.JoinKey("services", name) }

// ServicesUsedBy returns the other side services whose addresses a service uses, or on which it depends. They must start before it.
func (m Manifest) ServicesUsedBy(name string) []string {
	s := m.Services[name]
	texts := slices.Concat(s.Start, slices.Collect(maps.Values(s.Env)), slices.Collect(maps.Values(s.Files)))
	awaited := m.awaitedServices(s)
	return slices.DeleteFunc(m.ServiceNames(), func(other string) bool {
		return other == name || !slices.Contains(awaited, other) && !slices.ContainsFunc(texts, func(text string) bool {
			return templateDependsOn(text, nil, func(a *Addresses, w string) { a.Services = map[string]ServiceAddress{other: {w, w, w}} })
		})
	})
}

// withDefaults returns the service with its default readiness rule. For a container, each of port and replaces is the
// default of the other.
func (s Service) withDefaults() Service {
	if s.Ready == (Ready{}) {
		s.Ready.Port = true
	}
	switch {
	case !s.InContainer():
	case s.Port == 0 && len(s.Replaces) > 0:
		s.Port = s.Replaces[0]
	case s.Port != 0 && len(s.Replaces) == 0:
		s.Replaces = []int{s.Port}
	}
	return s
}

// serviceTemplateFields is a part of each template scope that may use the side services. [checkTemplate] fills it.
type serviceTemplateFields struct{ Services map[string]ServiceAddress }

// serviceTemplateScope returns the names that a side service's own templates may use. PostgreSQL and the broker are not
// among them, because every connection to those must come from a role.
func serviceTemplateScope() templateScope {
	return newTemplateScope(struct {
		Port, Files string
		serviceTemplateFields
	}{}, nil)
}

func checkServices(t Target, f *problemList) {
	serviceByPort := map[int]string{}
	for _, name := range t.ServiceNames() {
		key, s := ServiceKey(name), t.Services[name]
		if !variableNamePattern.MatchString(name) {
			f.add(key, "%q cannot be named in a template; use letters, digits and underscores", name)
			continue
		}
		checkService(t, name, s, f)
		for i, port := range s.Replaces {
			at := fmt.Sprintf("%s.replaces[%d]", key, i)
			switch other, isTaken := serviceByPort[port]; {
			case f.hasProblem(at):
			case port < 1 || port > maxPort:
				f.add(at, "%d is not a port; write 1 to %d", port, maxPort)
			case isTaken:
				f.add(at, "port %d already leads to the service %s; a port can lead to only one service", port, other)
			}
			serviceByPort[port] = name
		}
		if t.usesItselfThroughOthers(name) {
			f.add(key, "the service needs the address of a service that needs its own, so neither can start first; leave one of the templates out")
		}
	}
}

func checkService(t Target, name string, s Service, f *problemList) {
	key := ServiceKey(name)
	for _, k := range keysThatAreSet([]manifestKeyPresence{{"replicas", s.Replicas != 0}, {"pooler", s.Pooler != ""}, {"hosts", len(s.Hosts) > 0}, {"beside", len(s.Beside) > 0}}) {
		f.add(yamlfile.JoinKey(key, k), "this key is for roles; a side service runs once, and reaches neither PostgreSQL nor the broker")
	}
	if f.hasProblem(key) {
		return
	}
	if s.Port != 0 && !s.InContainer() {
		f.add(key+".port", "each trial chooses the port; have the command listen on {{.Port}}, and write replaces: [%d] if isolated roles use that port", s.Port)
		return
	}
	checkProcessInScope(t, key, s.Process, serviceTemplateScope(), f)
	lacksPort := s.Compose == "" && s.Port == 0 && len(s.Replaces) == 0
	if RunsInEngine(t.Manifest, s.Process) && lacksPort && !f.hasProblem(key) {
		f.add(key+".port", "the key is missing; write the port on which the service listens in its container, such as 6379")
	}
}

// usesItselfThroughOthers reports whether the templates of the side services form a cycle through the named one.
func (m Manifest) usesItselfThroughOthers(name string) bool {
	used := m.ServicesUsedBy(name)
	for i := 0; i < len(used); i++ {
		for _, next := range m.ServicesUsedBy(used[i]) {
			if !slices.Contains(used, next) {
				used = append(used, next)
			}
		}
	}
	return slices.Contains(used, name)
}

// fillServicesFromComposeFiles fills each side service that names a compose service with the settings of that service.
func fillServicesFromComposeFiles(t *Target, f *problemList) {
	for _, name := range t.ServiceNames() {
		s := t.Services[name]
		s.ComposeName = s.Service
		if fillProcessFromComposeFile(t, ServiceKey(name), &s.Process, len(s.Replaces) == 0, f) {
			checkService(*t, name, s, f)
		}
		t.Services[name] = s
	}
	for _, name := range t.ServiceNames() {
		if key := ServiceKey(name); !f.hasProblem(key) && t.usesItselfThroughOthers(name) {
			f.add(key, "the service depends on a service that depends on it, so neither can start first; correct depends_on")
		}
	}
}

// namesSavedBySetup returns the names of the values that the setup steps save.
func (m Manifest) namesSavedBySetup() (names []string) {
	for _, step := range m.Setup {
		names = append(names, slices.Sorted(maps.Keys(step.Save))...)
	}
	return names
}

// setupTemplateScope returns the names that a setup step may use. No order exists yet.
func setupTemplateScope(saved []string) templateScope {
	return newTemplateScope(struct {
		commonTemplateFields
		serviceTemplateFields
		Port, Data string
		Saved      map[string]string
	}{Saved: placeholdersForSavedNames(saved)}, saved)
}

func checkSetup(t Target, f *problemList) {
	var saved []string
	for i, step := range t.Setup {
		at, known := f.listElementKey("setup", i), setupTemplateScope(saved)
		switch isRequest := step.Kind() != ""; {
		case f.hasProblem(at):
		case step.Once != "":
			f.add(at+".once", "a setup step runs once in each trial; leave the key out, or move the request to app.place")
		case step.ID != "":
			f.add(at+".id", "a setup step places no order; leave the key out, or keep the value with save")
		case step.SQL != "" && (isRequest || step.Body != "" || step.Proto != "" || step.Success != "" || len(step.Headers)+len(step.Accepted) > 0):
			f.add(at, "the step has sql and the keys of a request; write them as two steps")
		case step.SQL != "":
			requireNonBlank(f, at+".sql", step.SQL, "a statement")
			checkTemplate(f, at+".sql", step.SQL, known)
		case !isRequest:
			f.add(at, "the step does nothing; %s", setupStepHint)
		case !t.takesRequests() && step.Kind() != RequestCommand && step.Role == "":
			f.add(at, "the app takes no requests, because it has no place; write the step as sql or as run")
		default:
			checkRequest(at, step.Request, known, f)
		}
		checkSetupRecipient(t, at, step, f)
		saved = append(saved, checkSavedValues(at, step.Save, f)...)
	}
}

func checkSetupRecipient(t Target, at string, step SetupStep, f *problemList) {
	name, isService := strings.CutPrefix(step.Role, ServiceKey(""))
	switch {
	case step.Role == "" && step.Port == 0:
	case step.SQL != "":
		f.add(at, "sql runs on the app's database; leave out role and port")
	case !isService:
		checkRoleAndPort(t, at, cmp.Or(step.Role, RoleApp), step.Port, f)
	case !slices.Contains(t.ServiceNames(), name):
		f.add(at+".role", "the manifest has no side service %q; add it to services", name)
	case step.Port != 0:
		f.add(at+".port", "a side service has only one port; leave the key out")
	}
}

const setupStepHint = "write a request, {http: POST /tenants, body: '...'}, a command, {run: [./seed]}, or a statement, {sql: INSERT INTO ...}"

// checkSavedValues validates the key save of a request or a setup step, and returns the names that it defines.
func checkSavedValues(at string, save map[string]string, f *problemList) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(save)) {
		key := yamlfile.JoinKey(at+".save", name)
		if !variableNamePattern.MatchString(name) {
			f.add(key, "%q cannot be named in a template; use letters, digits and underscores", name)
			continue
		}
		if requireNonBlank(f, key, save[name], "where the response has the value, such as body:$.token") {
			if _, err := fieldrule.CompileForResponse(save[name]); err != nil {
				f.add(key, "%v", err)
			}
		}
		names = append(names, name)
	}
	return names
}

// withServices returns the scope with the names of the manifest's side services, if the scope may use them.
func (n templateScope) withServices(names []string) templateScope {
	return withAddresses[ServiceAddress](n, "Services", names, "Host", "Port", "Addr")
}

// withAddresses fills a map of the scope's sample with an empty address for each name. An error lists the parts of each.
func withAddresses[Address any](n templateScope, mapName string, names []string, parts ...string) templateScope {
	sample := reflect.New(reflect.TypeOf(n.sampleData)).Elem()
	sample.Set(reflect.ValueOf(n.sampleData))
	field := sample.FieldByName(mapName)
	if !field.IsValid() {
		return n
	}
	addresses := map[string]Address{}
	n.allowedNames = slices.Clone(n.allowedNames)
	for _, name := range names {
		addresses[name] = *new(Address)
		for _, part := range parts {
			n.allowedNames = append(n.allowedNames, "."+mapName+"."+name+"."+part)
		}
	}
	field.Set(reflect.ValueOf(addresses))
	n.sampleData = sample.Interface()
	return n
}
