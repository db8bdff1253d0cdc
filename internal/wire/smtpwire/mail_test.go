package smtpwire

import (
	"strings"
	"testing"
)

func multipartOf(boundary string, parts ...string) string {
	return "Content-Type: multipart/mixed; boundary=" + boundary + "\n\n--" + boundary + "\n" + strings.Join(parts, "\n--"+boundary+"\n") + "\n--" + boundary + "--\n"
}

const (
	htmlPart       = "Content-Type: text/html\n\n<p>o1</p>"
	attachmentPart = "Content-Type: text/plain\nContent-Disposition: attachment\n\ninvoice"
)

// textByMail maps a mail to the text that the rules read.
var textByMail = map[string]string{
	"Subject: a\n\none\ntwo\n": "one\ntwo",
	"no header":                "no header",
	"Content-Transfer-Encoding: Quoted-Printable\n\nZo=C3=AB o=\n1":                                "Zoë o1",
	"Content-Transfer-Encoding: base64\n\nb3Jk\nZXI=\n":                                            "order",
	"Content-Type: text/plain; charset=ISO-8859-1\n\nZo\xeb":                                       "Zoë",
	multipartOf("a", attachmentPart, multipartOf("b", htmlPart, "Content-Type: text/plain\n\no1")): "o1",
	multipartOf("a", "\n", attachmentPart, htmlPart):                                               "<p>o1</p>",
	multipartOf("a", attachmentPart):                                                               "invoice",
	strings.TrimSuffix(multipartOf("a", "\no1", attachmentPart), "ice\n--a--\n"):                   "o1",
}

func TestTheTextOfAMailIsDecoded(t *testing.T) {
	for mail, want := range textByMail {
		if got := ParseMail(nil, []byte(strings.ReplaceAll(mail, "\n", lineEnd))).Data; string(got) != want {
			t.Errorf("got %q, want %q from:\n%s", got, want, mail)
		}
	}
}

func TestTheHeadersOfAMailAreDecoded(t *testing.T) {
	m := ParseMail([]string{"ann@a", "archive@a"}, []byte("subject: =?utf-8?q?Zo=C3=AB?=\r\n =?koi8-r?b?IG8x?=\r\nMessage-ID: <1@a>\r\n\r\n"))
	if m.Subject != "ann@a" || m.Header["Subject"][0] != "Zoë o1" || m.Header["Message-Id"][0] != "<1@a>" || len(m.Header[RecipientsHeader]) != 2 {
		t.Errorf("got %+v", m)
	}
}

func FuzzParseMail(f *testing.F) {
	for mail := range textByMail {
		f.Add([]byte(mail))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if m := ParseMail([]string{"ann@a"}, content); m.Subject != "ann@a" || len(m.Data) > 2*len(content) {
			t.Errorf("got %+v", m)
		}
	})
}
