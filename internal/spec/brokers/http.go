package brokers

import (
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// HTTP is an HTTP endpoint in place of a broker.
const HTTP Kind = "http"

// These are the refusals of an HTTP endpoint. All but SlowAnswer have the name of their status.
const (
	BadRequest          faults.Refusal = "400"
	ContentTooLarge     faults.Refusal = "413"
	TooManyRequests     faults.Refusal = "429"
	InternalServerError faults.Refusal = "500"
	ServiceUnavailable  faults.Refusal = "503"
	SlowAnswer          faults.Refusal = "slow"
)

func httpDescriptor() Descriptor {
	return Descriptor{
		Kind: HTTP, DisplayName: "HTTP", Noun: "endpoint", ClientURLScheme: "http", DefaultPort: "80",
		WordForTopic: "a path", CheckTopic: checkHTTPPath,
		IsFinal: true, IsWebEndpoint: true, IsEmulatedInMemory: true, ConnectsOnDemand: true, HasSharedURL: true, CallsConsumer: true,
		DefaultRefusals: []faults.Refusal{ServiceUnavailable, InternalServerError, TooManyRequests, SlowAnswer},
		// A sender may answer 413 by splitting its bundle, which never ends for a single event.
		PoisonRefusal: BadRequest, Refusals: httpRefusals,
		Opening: Opening{Starts: []string{"GET ", "HEAD ", "POST ", "PUT ", "PATCH ", "DELETE ", "OPTIONS ", "PRI "}},
	}
}

func checkHTTPPath(pattern string) error {
	if !strings.HasPrefix(pattern, "/") || strings.ContainsAny(pattern, "?# \t\r\n") {
		return fmt.Errorf(`%q is not the path of a URL; write it without host and query, such as /hooks/orders, with "*" for any text`, pattern)
	}
	return nil
}

// httpRefusals leaves out 410, which asks a sender to switch the endpoint off, and so is no passing error.
func httpRefusals() []Refusal {
	sent := requirement{Acknowledged, "a request that carries an event"}
	return []Refusal{
		{Name: ServiceUnavailable, needs: sent, About: "The endpoint answers with 503 Service Unavailable, as a load balancer does during a deployment"},
		{Name: InternalServerError, needs: sent, About: "The endpoint answers with 500 Internal Server Error"},
		{Name: TooManyRequests, needs: sent, RetryAfter: time.Second, About: "The endpoint answers with 429 Too Many Requests and `Retry-After: 1`"},
		// The delay outlasts a timeout of 30 seconds, which is the longest usual one.
		{Name: SlowAnswer, needs: sent, IsStored: true, AnswerDelay: 35 * time.Second, About: "The endpoint accepts the request, but answers only after 35 seconds, if the sender still waits"},
		{Name: BadRequest, needs: sent, About: "The endpoint answers with 400 Bad Request, because it cannot use the event"},
		{Name: ContentTooLarge, needs: sent, About: "The endpoint answers with 413, because the body exceeds its limit"},
	}
}
