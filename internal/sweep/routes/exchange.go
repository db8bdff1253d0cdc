package routes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// requestOf returns a request that a trial sends with the same bytes.
func requestOf(x har.Exchange) manifest.Request {
	r := manifest.Request{HTTP: x.Method + " " + manifest.Escape(x.URI), Body: manifest.Escape(string(x.Body)), Headers: map[string]string{"Host": manifest.Escape(x.Host)}}
	for name, values := range x.Header {
		separator := ", "
		if name == "Cookie" {
			separator = "; "
		}
		r.Headers[name] = manifest.Escape(strings.Join(values, separator))
	}
	return r
}

// withAnswer makes the request accept only an answer like the one that it has got.
func withAnswer(r manifest.Request, x har.Exchange) answered {
	if x.Status < http.StatusOK {
		return answered{failure: strings.Replace(fmt.Sprint("HTTP ", x.Status), "HTTP 0", "no answer", 1)}
	}
	if r.Accepted = []int{x.Status}; x.Status >= http.StatusBadRequest {
		return answered{request: r, failure: fmt.Sprint("HTTP ", x.Status)}
	}
	if manifest.ReportsError(x.Answer.Body) {
		r.Success = manifest.SuccessByStatus
		return answered{request: r, failure: fmt.Sprint("HTTP ", x.Status, " with an error in its body")}
	}
	if grpcwire.IsCall(x.Header) { // its message may report an error
		return answered{request: r}
	}
	var fields map[string]any
	_ = json.Unmarshal(x.Answer.Body, &fields) // any other body has no fields
	if fields["jsonrpc"] != nil {              // its errors have an id too, and the default rule knows them
		return answered{request: r, promisesCommit: true}
	}
	if fields["id"] != nil {
		r.Success = "body:$.id"
	}
	r.Success = cmp.Or(request.SuccessRule(x.Answer.Body), r.Success)
	// Many services answer 200 after an error too, with a page or a body that says so.
	return answered{request: r, promisesCommit: r.Success != "" || x.Status == http.StatusCreated || x.Status == http.StatusNoContent}
}
