package httpfile

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/request"
)

var (
	targetParts      = lazyregexp.New(`(?s)^(?:(\w+)://)?([^/?#]*)([^#]*)`)
	includedFile     = lazyregexp.New(`^<(?:@\w*)?\s+(.*\S)`)
	transportHeader  = lazyregexp.New(`^(Content-Length|Accept-Encoding|Connection|Transfer-Encoding)$`)
	plainBasicLogin  = lazyregexp.New(`^Basic +([^ :\x00]+)[ :]+([^\x00]*)$`)
	formSpace        = lazyregexp.New(`\s*([&=])\s*`)
	graphQLVariables = lazyregexp.New(`(?s)\s*\n\s*\n\s*(\{\s*".*)$`)
)

// build turns the text of a call into its request and its address.
func (r *reader) build(c *call) error {
	if !slices.Contains(strings.Fields("GET HEAD OPTIONS POST PUT PATCH DELETE GRAPHQL"), c.method) {
		return errors.New("it is no plain HTTP request; give a curl or grpcurl command with --request")
	}
	x := &expander{reader: r, call: c}
	parts := targetParts.FindStringSubmatch(x.expand(c.target)) // the pattern matches any text
	body := x.expand(x.bodyWithFiles())
	headers := x.headers()
	if x.err != nil {
		return x.err
	}
	host := parts[2]
	if host == "" {
		host = headers["Host"]
		delete(headers, "Host")
	}
	if strings.Contains(host, mark) || strings.Contains(host, "{{") { // the trial knows where the service is
		host = ""
	}
	address, err := url.Parse(cmp.Or(parts[1], "http") + "://" + host)
	if err != nil {
		return errors.New("its address is no URL")
	}
	method := c.method
	switch contentType := strings.ToLower(headers["Content-Type"]); {
	case method == "GRAPHQL" || strings.EqualFold(headers["X-Request-Type"], "GraphQL"):
		method, body = "POST", graphQLBody(body)
		delete(headers, "X-Request-Type")
		delete(headers, "Content-Type")
	case strings.Contains(contentType, "urlencoded"):
		body = formSpace.ReplaceAllString(body, "$1")
	case strings.HasPrefix(contentType, "multipart/"):
		body = strings.ReplaceAll(body+"\n", "\n", "\r\n")
	}
	c.request.HTTP = method + " /" + toTemplate(strings.Join(strings.Fields(strings.TrimLeft(parts[3], "/")), "%20"))
	c.request.Body, c.request.Headers, c.address = toTemplate(body), headers, address
	request.KeepAddress(&c.request, address)
	isOtherSession := strings.Contains(c.request.HTTP, "session") && !request.SendsPassword(c.request)
	c.isLogin = method == "POST" && request.HasLoginPath(c.request) && !isOtherSession
	return nil
}

// headers returns the headers as templates.
func (x *expander) headers() map[string]string {
	headers := map[string]string{}
	for _, h := range x.call.headers {
		name, value := h[0], x.expand(h[1])
		if login := plainBasicLogin.FindStringSubmatch(value); login != nil && name == "Authorization" {
			value = "Basic " + base64.StdEncoding.EncodeToString([]byte(login[1]+":"+login[2]))
		}
		if !transportHeader.MatchString(name) {
			headers[name] = toTemplate(value)
		}
	}
	return headers
}

func (x *expander) bodyWithFiles() string {
	var body strings.Builder
	for _, line := range x.call.body {
		if name := includedFile.FindStringSubmatch(line); name != nil {
			var err error
			if line, err = readText(x.folder, path.Join(x.dir, strings.ReplaceAll(name[1], `\`, "/"))); err != nil {
				x.err = fmt.Errorf("its body comes from a file, and %w", err)
			}
		}
		if body.WriteString(line + "\n"); body.Len() > maxTextBytes {
			x.err = errTooLarge
			break
		}
	}
	return strings.TrimSpace(body.String())
}

// graphQLBody returns the JSON for a query, after which its variables may follow.
func graphQLBody(text string) string {
	variables := ""
	if at := graphQLVariables.FindStringSubmatchIndex(text); at != nil {
		text, variables = text[:at[0]], `,"variables":`+text[at[2]:]
	}
	pieces := strings.Split(text, mark)
	for i := 0; i < len(pieces); i += 2 {
		quoted, _ := json.Marshal(pieces[i]) // a string is always valid
		pieces[i] = string(quoted[1 : len(quoted)-1])
	}
	return `{"query":"` + strings.Join(pieces, mark) + `"` + variables + "}"
}
