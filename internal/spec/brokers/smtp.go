package brokers

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// SMTP is a mail server in place of a broker.
const SMTP Kind = "smtp"

// These are the refusals of a mail server. Each has the name of its reply code.
const (
	SMTPClosing    faults.Refusal = "421"
	SMTPLocalError faults.Refusal = "451"
	SMTPNoStorage  faults.Refusal = "452"
	SMTPTooLarge   faults.Refusal = "552"
	SMTPRejected   faults.Refusal = "554"
)

// smtpDescriptor knows no images, because a mail catcher in a Compose file is usually a side service beside a broker.
func smtpDescriptor() Descriptor {
	return Descriptor{
		Kind: SMTP, DisplayName: "SMTP", Noun: "mail server", ClientURLScheme: "smtp", DefaultPort: "25",
		WordForTopic: "a recipient", CheckTopic: refuseMailTopic,
		IsFinal: true, TakesMail: true, IsEmulatedInMemory: true, ConnectsOnDemand: true,
		DefaultRefusals: []faults.Refusal{SMTPLocalError, SMTPClosing}, PoisonRefusal: SMTPRejected, Refusals: smtpRefusals,
		Opening: Opening{Greeting: Greeting{
			Text: "220 localhost ESMTP\r\n", IsAnswer: isOneOf("EHLO", "HELO"), Words: []string{"smtp", "smtps", "mail", "email", "mailer"},
			IsUsualPort: func(port int) bool { return slices.Contains([]int{25, 587, 1025, 2525}, port) }, TLSPorts: []int{465, 2465},
		}},
	}
}

func refuseMailTopic(string) error {
	return errors.New("the mail server takes mail for every recipient; leave topics out, and select the mails that are events with event.when")
}

func smtpRefusals() []Refusal {
	sent := requirement{Acknowledged, "the end of a mail's data"}
	return []Refusal{
		{Name: SMTPLocalError, needs: sent, About: "Temporary. The server asks the sender to try again later, as in greylisting"},
		{Name: SMTPClosing, needs: sent, About: "Temporary. The server is not available, and closes the connection"},
		{Name: SMTPNoStorage, needs: sent, About: "Temporary. The server's storage is full"},
		{Name: SMTPTooLarge, needs: sent, About: "Permanent. The mail exceeds the server's limit"},
		{Name: SMTPRejected, needs: sent, About: "Permanent. The server rejects the mail's content"},
	}
}
