package propose

import (
	"slices"
	"strings"
)

// queueURL is that of the trial's queue. The account is the one that emulators have.
const queueURL = brokerURL + "/" + anyAccount + "/" + topicName

const (
	anyAccount = "000000000000"
	anyRegion  = "us-east-1"
)

var (
	// urlOfQueue is that of SQS itself or of an emulator: host, account, name.
	urlOfQueue = lazily(`^https?://[^/]+/(?:\d+|queue)/[\w-]+(?:\.fifo)?$`)
	bareURL    = lazily(`^https?://[^/]+/?$`)
	// fixedEndpoint is an endpoint that a client is given as a text.
	fixedEndpoint = lazily(`(?i)\b(?:endpoint(?:_?url|Override)?|BaseEndpoint)\b\s*[:=(]\s*(?:(?:URI\.create|aws\.String|new\s+URI)\(\s*)?['"` + "`" + `]https?://`)
	// oldClient is the one in JavaScript that reads no endpoint from its environment.
	oldClient  = lazily(`(?:require\(|from\s*)\s*['"]aws-sdk(?:/[\w/-]+)?['"]`)
	springSQS  = lazily(`io\.awspring\.cloud`)
	anEndpoint = lazily(`(?i)endpoint`)
)

// sqsTemplate is what a variable has to hold for a client of SQS. ok is false where the variable
// is none of its.
func sqsTemplate(name nameWords, sample string) (value string, ok bool) {
	has, last := name.has, name.last()
	about := name.broker == sqsKind || has("AWS")
	switch {
	case has("S3", "SNS", "DYNAMODB", "SES", "KMS", "DLQ", "DEAD", "RETRY", "ERROR", "PREFIX", "SUFFIX", "ARN"), has("TOPIC") && !has("QUEUE"):
		return "", about || has("QUEUE", "TOPIC", "S3")
	case urlOfQueue().MatchString(sample) && (about || has("QUEUE") || strings.Contains(sample, "sqs") || strings.Contains(sample, anyAccount)):
		return queueURL, true
	case has("QUEUE", "QUEUES"):
		switch last {
		case "URL", "URLS", "URI":
			return queueURL, true
		case "QUEUE", "QUEUES", "NAME":
			return topicName, true
		}
		return "", true
	case !about && !(len(name.words) < 3 && has("ENDPOINT")):
		return "", false
	case last == "SQS" && has("URL"), last == "ENDPOINT", has("ENDPOINT") && last == "URL", last == "URL" && (sample == "" || bareURL().MatchString(sample)):
		return brokerURL, true
	case last == "HOST", last == "HOSTNAME", last == "PORT":
		return partOf(last, "Broker"), true
	case last == "REGION":
		return anyRegion, true
	case has("SECRET"):
		return partOf("PASSWORD", "Broker"), true
	case has("ACCESS") && has("KEY"):
		return partOf("USER", "Broker"), true
	case has("ACCOUNT"):
		return anyAccount, true
	}
	return "", true
}

// queueValue tells by the text of a program what a name leaves open: the URL of a queue from its
// name, and from the endpoint.
func queueValue(value, name string, files []*source) string {
	if value == topicName && !asksByName(files) ||
		value == brokerURL && !anEndpoint().MatchString(name) && len(find(files, anEndpoint())) == 0 {
		return queueURL
	}
	return value
}

// sqsEntries are the variables that a client of SQS reads by itself, beside those that the
// program gives it: see "Service-specific endpoints" in the reference guide of the AWS SDKs.
func sqsEntries(prog *program, known []entry, note func(string, ...any)) []entry {
	has := func(values ...string) bool {
		return slices.ContainsFunc(known, func(e entry) bool { return slices.Contains(values, e.value) })
	}
	var list []entry
	at := prog.where.String()
	if hits := find(prog.files, sqsSign()); len(hits) > 0 {
		at = hits[0].where().String()
	}
	add := func(name, value string) {
		list = append(list, entry{name: name, value: value, comment: at + ", whose client reads it"})
	}
	if !has(brokerURL, "{{.Broker.Host}}", "{{.Broker.Addr}}") {
		const mend = "have it read a variable, and name that under env with the value " + brokerURL
		fixed, old := find(prog.files, fixedEndpoint()), find(prog.files, oldClient())
		switch {
		case len(find(prog.files, springSQS())) > 0:
			add("SPRING_CLOUD_AWS_SQS_ENDPOINT", brokerURL) // it goes before the common one of its properties
		case len(fixed) > 0:
			note("NOT FOUND: where it learns the endpoint of SQS. %s has one in its text: %s", fixed[0].where(), mend)
		case len(old) > 0 && !has(queueURL): // it goes where the URL of the queue leads
			note("NOT FOUND: where it learns the endpoint of SQS. %s has a client that reads no variable for it: %s", old[0].where(), mend)
		case len(old) == 0:
			add("AWS_ENDPOINT_URL_SQS", brokerURL)
		}
	}
	region := "AWS_REGION"
	if prog.lang == python {
		region = "AWS_DEFAULT_REGION"
	}
	add(region, anyRegion)
	add("AWS_ACCESS_KEY_ID", partOf("USER", "Broker"))
	add("AWS_SECRET_ACCESS_KEY", partOf("PASSWORD", "Broker"))
	return list
}
