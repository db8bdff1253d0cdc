package record

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
)

// This file says why a recording is of no use.

// whyUnusable returns nil if a request may have changed something.
func whyUnusable(exchanges []har.Exchange) error {
	if slices.ContainsFunc(exchanges, func(x har.Exchange) bool { return x.MayWrite() && x.Status < http.StatusBadRequest }) {
		return nil
	}
	return fmt.Errorf("none of the %d recorded requests is a write that worked; send one that changes something while you record", len(exchanges))
}

func (o *offer) explainUnusable() error {
	r := o.recorder
	exchanges, tests := r.proxy.Exchanges(), r.tests.Load()
	unusable := whyUnusable(exchanges)
	if unusable == nil || r.hasOwnServers() && len(tests.Scripts) > 0 {
		return nil
	}
	o.reading.Lock()
	defer o.reading.Unlock()
	if len(exchanges) == 0 {
		return Error{o.whyEmpty(tests)}
	}
	if i := slices.IndexFunc(exchanges, hasFailed); i >= 0 && o.firstFailure == "" { // it was repeated after a restart
		o.firstFailure = describeExchange(exchanges[i])
	}
	if o.firstFailure == "" {
		return Error{unusable}
	}
	o.endSupply()
	if advice := r.supplier.AdviceOnStub(o.watcher.Live.Instances.Attempts(), manifest.RoleApp); advice != "" {
		unusable = errors.New("no write of the service has worked: " + advice)
	}
	return Error{fmt.Errorf("%w\n  The service answered %s.\n%s", unusable, o.firstFailure, o.app.LogTail())}
}

// whyEmpty is for a recording without any request. The tests may be nil.
func (o *offer) whyEmpty(tests *routes.Tests) error {
	switch r := o.recorder; {
	case o.requestCount > 0:
		return fmt.Errorf("the service answered no request before its client gave up\n%s", o.app.LogTail())
	case tests != nil && tests.WhyUnusable() != "":
		return errors.New(tests.WhyUnusable())
	case r.commandFailure() != "" && r.sharing() != hasDialedShared:
		return fmt.Errorf("the command has failed, and no request was recorded at port %d; correct what its output says, or give the port of its requests with --record-port", r.proxy.Port)
	}
	advice := "if the requests go to another port, give it with --record-port"
	if r := o.recorder; len(r.options.Command) > 0 && r.svc.Draft.Manifest.Isolate && r.sharing() != hasDialedShared {
		advice += ". The command has dialed no database either, so its runner may have skipped the tests, as Gradle does without --rerun"
	}
	return fmt.Errorf("no request was recorded at port %d; %s", o.recorder.proxy.Port, advice)
}
