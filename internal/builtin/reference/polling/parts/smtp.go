package parts

import (
	"context"
	"errors"
	"fmt"
	"mime/quotedprintable"
	"net"
	"net/smtp"
	"net/textproto"
	"time"
)

const mailSender = "shop@example.com"

// mailClient sends each event as one mail, on a connection of its own.
type mailClient struct{ addr, recipient string }

// replyError is a reply of the mail server that does not accept the mail.
type replyError struct{ reply *textproto.Error }

func (e replyError) Error() string { return "the mail server answers with " + e.reply.Error() }

// IsAboutMessage implements [refusal]. A code of 4xx asks the sender to try again.
func (e replyError) IsAboutMessage() bool { return e.reply.Code >= 500 }

// send returns nil only after the server has accepted the mail's data.
func (c mailClient) send(ctx context.Context, eventID string, data []byte) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // package smtp has no timeouts
	client, err := smtp.NewClient(conn, "localhost")
	if err == nil {
		err = c.transfer(client, eventID, data)
	}
	if reply, isReply := errors.AsType[*textproto.Error](err); isReply {
		return replyError{reply}
	} else if err != nil {
		return err
	}
	_ = client.Quit() // the server has the mail, whatever becomes of the connection
	return nil
}

func (c mailClient) transfer(client *smtp.Client, eventID string, data []byte) error {
	if err := client.Mail(mailSender); err != nil {
		return err
	}
	if err := client.Rcpt(c.recipient); err != nil {
		return err
	}
	w, err := client.Data()
	if err != nil {
		return err
	}
	// The Message-ID is the same in every retry, so that a mail program can drop a duplicate.
	const head = "From: %s\nTo: %s\nDate: %s\nSubject: Your order\nMessage-ID: <%s@example.com>\n%s: %[4]s\n" +
		"MIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\nContent-Transfer-Encoding: quoted-printable\n\n"
	if _, err := fmt.Fprintf(w, head, mailSender, c.recipient, time.Now().Format(time.RFC1123Z), eventID, EventIDHeader); err != nil {
		return err
	}
	text := quotedprintable.NewWriter(w)
	if _, err := text.Write(data); err != nil {
		return err
	}
	if err := text.Close(); err != nil {
		return err
	}
	return w.Close()
}
