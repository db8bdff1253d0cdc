package brokers

import (
	"fmt"
	"regexp"

	"github.com/outboxtest/outboxtest/faults"
)

// SQS is Amazon's Simple Queue Service, or an emulator of it.
const SQS Kind = "sqs"

// These are the refusals of SQS, besides [TooLarge].
const (
	Throttling faults.Refusal = "throttling"
	BatchEntry faults.Refusal = "batch-entry"
)

const maxSQSQueueNameLength = 80

var sqsQueuePattern = regexp.MustCompile(`^[A-Za-z0-9_*-]+(\.fifo)?$`)

func sqsDescriptor() Descriptor {
	return Descriptor{
		Kind: SQS, DisplayName: "SQS", ServerURLScheme: "sqs", ClientURLScheme: "http", DefaultPort: "9324",
		WordForTopic: "a queue", CheckTopic: checkSQSQueue,
		HasFIFOQueues: true, HasDeadLetters: true, IsEmulatedInMemory: true, ConnectsOnDemand: true,
		DefaultRefusals: []faults.Refusal{Throttling, BatchEntry}, PoisonRefusal: TooLarge, Refusals: sqsRefusals,
		Compose: Compose{
			Images:     []string{"elasticmq", "elasticmq-native", "localstack", "localstack-pro"},
			URLSchemes: []string{"http", "https"}, EnvNameHints: []string{"SQS"},
		},
		Opening: Opening{HTTPMarks: []string{"AmazonSQS.", "/sqs/aws4_request"}}, // the action, or the service in the signature
		Hints: Hints{
			Libraries: `sqs\b`, Names: `SQS`, SharedNames: `AWS|LOCALSTACK|QUEUE_?URL`, Addresses: `^https?://(sqs\.|[^/]*/\d{12}/)`,
			ImpliedVariables: "AWS_ENDPOINT_URL_SQS AWS_REGION AWS_DEFAULT_REGION AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY",
			HasNoLogin:       true, NeedsTemplates: true,
			Variables: []Variable{
				{Value: `^https?://[^/]*/(?:\d+|queue)/([\w.-]+)$`, Template: "{{.Broker.URL}}/000000000000/${1}"},
				{Name: `QUEUE_?URL$`, Template: "{{.Broker.URL}}/000000000000/{{.Topic}}"},
				{Name: `(ENDPOINT|URL|URL_SQS)$`, Template: "{{.Broker.URL}}"},
				{Name: `REGION(_STATIC)?$`, Template: "us-east-1"},
				{Name: `(ACCESS|SECRET)_?KEY(_?ID)?$`, Template: "any"},
			},
		},
	}
}

func checkSQSQueue(queue string) error {
	if len(queue) > maxSQSQueueNameLength || !sqsQueuePattern.MatchString(queue) {
		return fmt.Errorf(`%q is not an SQS queue; write up to 80 letters, digits, dashes and underscores, "*" for any number of them, and .fifo at the end of a FIFO queue`, queue)
	}
	return nil
}

func sqsRefusals() []Refusal {
	sent := requirement{Acknowledged, "SendMessage and SendMessageBatch"}
	return []Refusal{
		{Name: Throttling, needs: sent, About: "The whole request fails with RequestThrottled"},
		{Name: BatchEntry, needs: requirement{AsBatchEntry, "an entry of SendMessageBatch"}, About: "The request succeeds, but one entry fails with InternalError"},
		{Name: TooLarge, needs: sent, About: "The message, or its entry in a batch, fails with InvalidParameterValue, because it exceeds the queue's limit"},
	}
}
