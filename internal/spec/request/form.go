package request

import (
	"cmp"
	"fmt"
	"mime"
	"path"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

const formBoundary = "outboxtest-form-boundary"

// formPart is one field of a multipart body.
type formPart struct{ content, fileName, contentType string }

var (
	// formValue matches a value of --form: a sign for a file, a text with or without quotes, and the options.
	formValue  = lazyregexp.New(`(?s)^([@<]?)(?:"((?:[^"\\]|\\.)*)"|(.*?))((?:;\s*(?:type|filename)=.*)?)$`)
	formOption = lazyregexp.New(`;\s*(type|filename)="?([^;"]*)`)
)

// readFormValue reads a value as curl does: @ uploads a file, and < sends a file's content as a plain field.
func (c *curlFlags) readFormValue(value string) (part formPart) {
	groups := formValue.FindStringSubmatch(value) // the pattern matches any text
	sign, text := groups[1], strings.NewReplacer(`\\`, `\`, `\"`, `"`).Replace(groups[2])+groups[3]
	if part.content = text; sign != "" {
		part.content = c.readFile(text)
	}
	if sign == "@" {
		part.fileName, part.contentType = path.Base(text), cmp.Or(mime.TypeByExtension(path.Ext(text)), "application/octet-stream")
	}
	for _, option := range formOption.FindAllStringSubmatch(groups[4], -1) {
		*map[string]*string{"type": &part.contentType, "filename": &part.fileName}[option[1]] = option[2]
	}
	return part
}

func (c *curlFlags) addFormPart(text string, readValue func(string) formPart) {
	name, value, ok := strings.Cut(text, "=")
	c.refuseIf(!ok, "a field of the form has no value; write it as --form 'name=value'")
	part, quote := readValue(value), strings.NewReplacer(`"`, "%22", "\r", "%0D", "\n", "%0A").Replace
	head := fmt.Sprintf(`Content-Disposition: form-data; name="%s"`, quote(name))
	if part.fileName != "" {
		head += fmt.Sprintf(`; filename="%s"`, quote(part.fileName))
	}
	if part.contentType != "" {
		head += "\r\nContent-Type: " + part.contentType
	}
	c.formParts = append(c.formParts, "--"+formBoundary+"\r\n"+head+"\r\n\r\n"+part.content+"\r\n")
}

// finishForm returns the multipart body, and sets its type. A boundary that the command names is not that of this body.
func (c *curlFlags) finishForm() string {
	delete(c.headers, c.headerName("Content-Type"))
	c.addHeader("Content-Type: multipart/form-data; boundary=" + formBoundary)
	return strings.Join(c.formParts, "") + "--" + formBoundary + "--\r\n"
}
