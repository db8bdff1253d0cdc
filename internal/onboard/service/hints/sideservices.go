package hints

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
)

// dispensableImages only watch the service, belong to its broker, or are replaced by a destination of the harness.
const dispensableImages = `jaeger|otel|opentelemetry|zipkin|prometheus|grafana|tempo|loki|datadog|^agent$|zookeeper|mail(hog|pit|catcher|dev)|smtp|pgbouncer`

// SideService is a service of the compose file that the folder's own services use.
type SideService struct {
	manifest.Service
	// Name may stand in a template.
	Name, Source string
	// WhyLeftOut is empty if the service can start.
	WhyLeftOut string
}

// isReplacedServer reports whether the harness has a server of its own for an image.
func isReplacedServer(image string) bool {
	return isBrokerImage(image) || compose.DatabaseOfImage(image) != ""
}

func isBrokerImage(image string) bool {
	_, isBroker := brokers.Find(func(d brokers.Descriptor) bool { return slices.Contains(d.Compose.Images, image) })
	return isBroker
}

func (r *reader) findCaches(services []service) {
	r.CacheCommandByKind = map[brokers.Kind][]string{}
	for _, s := range slices.Backward(services) {
		if d, isCache := brokers.Find(func(d brokers.Descriptor) bool { return d.MayBeCache && slices.Contains(d.Compose.Images, s.Image) }); isCache {
			r.CacheCommandByKind[d.Kind] = s.run().Words()
		}
	}
}

// findSideServices follows the host names in the variables, because depends_on often lists what a service only reports to.
func (r *reader) findSideServices(services []service, migrations []string) {
	var users, candidates []service
	for _, s := range services {
		switch {
		case s.InactiveProfiles != nil:
		case r.isOwn(s), slices.Contains(migrations, s.Name):
			users = append(users, s)
		case !isReplacedServer(s.Image) && !r.matches(dispensableImages, s.Image):
			candidates = append(candidates, s)
		}
	}
	for i := 0; i < len(users); i++ {
		user := users[i]
		candidates = slices.DeleteFunc(candidates, func(s service) bool {
			port, isUsed := r.portUsedBy(user, s)
			preparesUser := s.Deployment.MustComplete && slices.Contains(s.Deployment.DependsOn, user.Name) && !r.isOwn(user)
			if !isUsed && !preparesUser {
				return false
			}
			side := r.sideServiceFor(s, port, services)
			if r.SideServices = append(r.SideServices, side); side.WhyLeftOut == "" {
				users = append(users, s)
			}
			return true
		})
	}
}

// portUsedBy reports whether one service uses another. The port is 0 if no variable has it.
func (r *reader) portUsedBy(user, s service) (port int, isUsed bool) {
	isAwaited := s.Deployment.MustBeHealthy || s.Deployment.MustComplete
	isUsed = slices.Contains(user.Deployment.DependsOn, s.Name) && (isAwaited || !r.isOwn(user))
	for _, host := range s.Deployment.HostNames {
		for _, name := range slices.Sorted(maps.Keys(user.Env)) {
			value := user.Env[name]
			match := r.compiled(`(^|//|@|,)` + regexp.QuoteMeta(host) + `(?::(\d+)|/|$)`).FindStringSubmatch(value)
			if match == nil || value == host && !r.matches(`(?i)host|server|addr|endpoint`, name) {
				continue
			}
			named, _ := strconv.Atoi(match[2])
			port, isUsed = cmp.Or(port, named), true
		}
	}
	return port, isUsed
}

func (r *reader) sideServiceFor(s service, port int, all []service) SideService {
	side := SideService{Name: r.compiled(`\W`).ReplaceAllString(s.Name, "_"), Source: r.sourceOf(s)}
	side.Compose, side.Service.Service = s.file, s.Name
	if side.Port = port; port == 0 && len(s.Ports) > 0 {
		side.Port = s.Ports[0]
	}
	for _, server := range all {
		if _, isUsed := r.portUsedBy(s, server); isUsed && isReplacedServer(server.Image) {
			side.WhyLeftOut = "it needs " + server.Name + ", which a side service cannot reach"
		}
	}
	return side
}
