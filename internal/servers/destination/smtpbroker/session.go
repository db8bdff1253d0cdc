package smtpbroker

import (
	"io"
	"strconv"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/smtpwire"
)

// session answers the commands of one connection.
type session struct {
	stream     *Stream
	recipients []string
}

var _ smtp.AuthSession = (*session)(nil)

func (s *session) Mail(string, *smtp.MailOptions) error { return nil }
func (s *session) Reset()                               { s.recipients = nil }
func (s *session) Logout() error                        { return nil }

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.recipients = append(s.recipients, to)
	return nil
}

// Data adds a mail to the log before the library answers 250. A mail that breaks off before its final dot is no delivery.
func (s *session) Data(r io.Reader) error {
	content, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if refusal, err := brokers.Of(brokers.SMTP).Refusal(smtpwire.RefusalIn(content)); err == nil {
		code, _ := strconv.Atoi(string(refusal.Name)) // a refusal has the name of its code
		return &smtp.SMTPError{Code: code, Message: refusal.About}
	}
	m := smtpwire.ParseMail(s.recipients, content)
	s.stream.Append(broker.Message{Topic: m.Subject, Key: m.Key, Header: m.Header, Data: m.Data})
	return nil
}

func (s *session) AuthMechanisms() []string { return []string{sasl.Plain, sasl.Login} }

func (s *session) Auth(mechanism string) (sasl.Server, error) {
	switch mechanism {
	case sasl.Plain:
		return &anyLogin{prompts: []string{""}}, nil
	case sasl.Login:
		return &anyLogin{prompts: []string{"Username:", "Password:"}}, nil
	}
	return nil, smtp.ErrAuthUnknownMechanism
}

// anyLogin asks for the answers that a mechanism has, and accepts whatever they are.
type anyLogin struct{ prompts []string }

// Next gets a nil response if the command AUTH did not bring the first answer along.
func (l *anyLogin) Next(response []byte) (challenge []byte, isDone bool, err error) {
	if response != nil {
		l.prompts = l.prompts[1:]
	}
	if len(l.prompts) == 0 {
		return nil, true, nil
	}
	return []byte(l.prompts[0]), false, nil
}
