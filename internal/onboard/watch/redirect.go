package watch

import (
	"net/http"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// acceptRedirect makes r accept the redirect with which a form answers, and returns the answer as it counts then. Only the rows can
// show whether such a request has worked. The statuses 301, 307 and 308 say that it went to the wrong address.
func acceptRedirect(r *manifest.Request, a target.Answer) target.Answer {
	status := a.Response.Status
	isWrite := r.Kind() == manifest.RequestHTTP && !strings.HasPrefix(r.HTTP, http.MethodGet)
	isSeeOther := status == http.StatusFound || status == http.StatusSeeOther
	if isWrite && isSeeOther && len(r.Accepted) == 0 {
		r.Accepted = []int{status}
		a.Outcome, a.Reason, a.TargetError = properties.OK, "", nil
	}
	return a
}
