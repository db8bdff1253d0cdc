package service

import (
	"cmp"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

const (
	periodKey draft.Key = "relay.every"
	// usualPeriod is the shortest that cron has.
	usualPeriod = time.Minute
)

var (
	periodPattern  = lazyregexp.New(`(?s)^every +(\S+)\s*(.*)$`)
	crontabPattern = lazyregexp.New(`^([\d*/,-]+ +){4}`)
	requestPattern = lazyregexp.New(`^(\$ )?(curl|grpcurl|GET|POST|PUT)\s`)
)

// parseRelay reads the word app, a command or a request. The last two may follow a period, such as "every 5m".
func (svc *Service) parseRelay(text string) (err error) {
	relay := &svc.Draft.Manifest.Relay
	if *relay = (manifest.Relay{InApp: text == manifest.RoleApp}); relay.InApp {
		return nil
	}
	delete(svc.Draft.Notes, periodKey)
	if crontabPattern.MatchString(text) {
		return fmt.Errorf("write the period in place of the crontab's fields, such as %q", "every 5m ./send")
	}
	if groups := periodPattern.FindStringSubmatch(text); groups != nil {
		if relay.Every, err = time.ParseDuration(groups[1]); err != nil || relay.Every <= 0 || groups[2] == "" {
			return fmt.Errorf("write a period in s, m or h, and then the command or the request, such as %q", "every 5m ./send")
		}
		text = groups[2]
	}
	if !requestPattern.MatchString(text) {
		return svc.parseCommand(manifest.RoleRelay, &relay.Process, text)
	}
	parsed, err := svc.parseRequest(text)
	if err != nil {
		return err
	}
	if len(request.SavedNames(parsed.Request)) > 0 {
		return fmt.Errorf("the request has the variable $%s: write a value for the test, and give the service the same one with --env", request.SavedNames(parsed.Request)[0])
	}
	if svc.Port = cmp.Or(svc.Port, parsed.Port); parsed.Port != 0 && parsed.Port != svc.Port {
		return fmt.Errorf("the request goes to port %d, and the orders to %d: outboxtest can only send it to the service that takes the orders", parsed.Port, svc.Port)
	}
	if relay.InApp, relay.Request = true, &parsed.Request; relay.Every == 0 {
		svc.AssumePeriod()
	}
	return nil
}

// AssumePeriod lets outboxtest run the relay as a scheduler would.
func (svc *Service) AssumePeriod() {
	svc.Draft.Manifest.Relay.Every = usualPeriod
	svc.Draft.Note(periodKey, "This period is assumed. Write your scheduler's own, because it decides how many attempts an outage uses up. "+
		"If your scheduler never lets two runs overlap, also write limits: {replicas: 1}")
}
