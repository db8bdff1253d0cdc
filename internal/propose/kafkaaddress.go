package propose

import (
	"slices"
	"strings"
)

var (
	kafkaHosts = lazily(`^[\w.-]+:\d+(?:\s*,\s*[\w.-]+:\d+)*$`)
	kafkaPort  = lazily(`:(?:9092|9093|9094|19092|29092)\b`)
	// listener is an address as Kafka's own configuration has it.
	listener   = lazily(`^(?:plaintext|ssl|sasl_plaintext|sasl_ssl)://`)
	fixedKafka = lazily(`['"` + "`" + `][\w.-]+:(?:9092|9093|9094|19092|29092)\b`)
	// secured: a client that logs in, or asks for TLS, whatever it is told.
	secured = lazily(`['"](?:SASL_SSL|SASL_PLAINTEXT|SSL)['"]|\bssl\s*:\s*(?:true|\{)|\bsasl\s*:\s*\{|\bkgo\.(?:SASL|DialTLS\w*)\(|\.Net\.(?:SASL|TLS)\.Enable\s*=\s*true`)
)

// kafkaTemplate is what a variable has to hold for a client of Kafka: the address of its
// brokers is host:port, without a scheme. ok is false where the variable is none of Kafka's.
func kafkaTemplate(name nameWords, sample string) (value string, ok bool) {
	has, last := name.has, name.last()
	about := name.broker == kafkaKind || has("BROKER", "BROKERS", "BOOTSTRAP")
	switch low := strings.ToLower(sample); {
	case strings.HasPrefix(low, "kafka://"):
		return brokerURL, true
	case listener().MatchString(low):
		return "PLAINTEXT://" + brokerAddr, true
	case strings.Contains(low, "://"):
		return "", false
	case kafkaHosts().MatchString(low) && (about || kafkaPort().MatchString(low)):
		return brokerAddr, true
	case has("TOPIC", "TOPICS"):
		if has("PREFIX", "SUFFIX", "DLQ", "DLT", "DEAD", "RETRY", "ERROR", "ERRORS", "PARTITIONS", "REPLICATION", "CREATE", "REGEX", "PATTERN") {
			return "", true
		}
		return topicName, true
	case has("STREAM", "STREAMS", "SUBJECT"):
		return "", true
	case !about:
		return "", false
	case has("REGISTRY", "CONNECT", "REST", "UI", "EXPORTER", "METRICS", "ZOOKEEPER"):
		return "", true
	case last == "PROTOCOL":
		return "PLAINTEXT", true
	case last == "HOST", last == "HOSTNAME", last == "PORT":
		return partOf(last, "Broker"), true
	case slices.Contains([]string{"KAFKA", "BROKER", "BROKERS", "SERVER", "SERVERS", "BOOTSTRAP", "URL", "URLS", "URI", "ADDR", "ADDRS", "ADDRESS", "ADDRESSES", "LIST", "SEEDS", "HOSTS", "ENDPOINT", "ENDPOINTS"}, last):
		return brokerAddr, true
	}
	return "", true
}

// loginOfKafka tells whether a variable is for a login or for TLS, which the harness's Kafka
// does not have.
func loginOfKafka(variable string) bool {
	name := wordsOfName(variable)
	return name.broker == kafkaKind && name.has("SASL", "SSL", "TLS", "USER", "USERNAME", "PASSWORD", "PASS", "SECRET", "CERT", "CA", "KEYSTORE", "TRUSTSTORE", "MECHANISM")
}

// kafkaNotes tell what a program that publishes has to change to reach the harness's Kafka.
func kafkaNotes(prog *program, told bool, note func(string, ...any)) {
	const mend = "have it read a variable, and name that under env with the value " + brokerAddr
	if hits := find(prog.files, fixedKafka()); !told && len(hits) > 0 {
		note("NOT FOUND: where it learns the address of the broker. %s has one in its text: %s", hits[0].where(), mend)
	} else if !told {
		note("NOT FOUND: where it learns the address of the broker: %s", mend)
	}
	if hits := find(prog.files, secured()); len(hits) > 0 {
		note("%s logs in or asks for TLS: the harness's Kafka has neither, so see that the service can do without", hits[0].where())
	}
}

// springKafka are the variables for the addresses that Spring Boot gives to its clients of
// Kafka: that of the producer goes before the common one.
func springKafka(prog *program) []entry {
	var list []entry
	for _, s := range only(prog.files, properties) {
		for _, p := range propertiesIn(s) {
			if strings.HasSuffix(p.name, "bootstrap-servers") || kafkaHosts().MatchString(p.text) && kafkaPort().MatchString(p.text) {
				list = append(list, entry{name: variableOfProperty(p.name), value: brokerAddr, comment: p.where().String()})
			}
		}
	}
	if hits := find(prog.files, springTemplate()); len(list) == 0 && len(hits) > 0 {
		list = append(list, entry{name: "SPRING_KAFKA_BOOTSTRAPSERVERS", value: brokerAddr, comment: hits[0].where().String()})
	}
	return list
}

var springTemplate = lazily(`org\.springframework\.kafka`)
