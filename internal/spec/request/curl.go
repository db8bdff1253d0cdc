package request

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// curlFlags collects what the flags of a curl or grpcurl command say.
type curlFlags struct {
	*pflag.FlagSet
	folder  fs.FS
	headers map[string]string
	// data holds the pieces of a plain body, and formParts those of a multipart body.
	data, formParts []string
	err             error // the first mistake
}

func newCurlFlags(program string, folder fs.FS) *curlFlags {
	c := &curlFlags{FlagSet: pflag.NewFlagSet(program, pflag.ContinueOnError), folder: folder, headers: map[string]string{}}
	c.SetOutput(io.Discard)
	c.define("silent/s show-error/S include/i verbose/v location/L insecure/k fail/f globoff/g no-buffer/N ipv4/4 progress-bar/# compressed fail-with-body http1.1 no-progress-meter basic plaintext emit-defaults vv", "true", func(string) {})
	c.define("output/o write-out/w max-time/m dump-header/D cookie-jar/c connect-timeout retry noproxy", "", func(string) {})
	c.define("header/H rpc-header", "", c.addHeader)
	c.define("user-agent/A", "", func(agent string) { c.addHeader("User-Agent:" + agent) })
	c.define("referer/e", "", func(page string) { c.addHeader("Referer:" + strings.TrimSuffix(page, ";auto")) })
	c.define("cookie/b", "", func(cookie string) {
		c.refuseIf(!matches(`=|\{\{`, cookie), "the request takes its cookies from a file; write the file's content into the command")
		c.addHeader("Cookie:" + cookie)
	})
	c.define("user/u", "", func(login string) {
		c.refuseIf(strings.Contains(login, "{{"), "the login of -u cannot have a variable; write it out, or give the header Authorization")
		c.addHeader("Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(login)))
	})
	c.define("data-raw", "", func(text string) { c.data = append(c.data, text) })
	c.define("data-binary json", "", func(text string) { c.addData(text, strings.NewReplacer()) })
	c.define("data/d data-ascii", "", func(text string) { c.addData(text, strings.NewReplacer("\r", "", "\n", "")) })
	c.define("data-urlencode", "", c.addEncodedData)
	c.define("form/F", "", func(text string) { c.addFormPart(text, c.readFormValue) })
	c.define("form-string", "", func(text string) {
		c.addFormPart(text, func(value string) formPart { return formPart{content: value} })
	})
	return c
}

func (c *curlFlags) define(names, valueIfNone string, use func(string)) {
	for name := range strings.FieldsSeq(names) {
		long, short, _ := strings.Cut(name, "/")
		c.FuncP(long, short, "", func(value string) error { use(value); return nil })
		c.Lookup(long).NoOptDefVal = valueIfNone
	}
}

func (c *curlFlags) refuseIf(isWrong bool, message string) {
	if isWrong && c.err == nil {
		c.err = errors.New(message)
	}
}

func (c *curlFlags) addHeader(line string) {
	name, value, ok := strings.Cut(line, ":")
	if empty, isEmpty := strings.CutSuffix(strings.TrimSpace(line), ";"); isEmpty && !ok { // curl's form for a header without a value
		c.headers[empty] = ""
		return
	}
	c.refuseIf(!ok, `a header has no colon; write it as -H 'Name: value'`)
	if value = strings.TrimSpace(value); value != "" && !matches(`(?i)^(content-length|accept-encoding|connection)$`, name) { // our client sets these
		separator := map[bool]string{true: "; ", false: ", "}[strings.EqualFold(name, "Cookie")]
		c.headers[name] = strings.TrimPrefix(c.headers[name]+separator, separator) + value
	}
}

// headerName returns the name of a header as the command spells it, or "" if the command lacks that header.
func (c *curlFlags) headerName(name string) string {
	for spelled := range c.headers {
		if strings.EqualFold(spelled, name) {
			return spelled
		}
	}
	return ""
}

// addData adds a text, or the content of the file that follows an @. Some flags change the content's line ends.
func (c *curlFlags) addData(text string, lineEnds *strings.Replacer) {
	if name, isFile := strings.CutPrefix(text, "@"); isFile {
		text = lineEnds.Replace(c.readFile(name))
	}
	c.data = append(c.data, text)
}

func (c *curlFlags) addEncodedData(text string) {
	name, value, hasName := strings.Cut(text, "=")
	if before, file, isFile := strings.Cut(text, "@"); isFile && !hasName {
		name, value = before, c.readFile(file)
	} else if !hasName {
		name, value = "", text
	}
	c.data = append(c.data, strings.TrimPrefix(name+"=", "=")+changeOutsideTemplates(value, url.QueryEscape))
}

// readFile returns the content of a file as a template. The content becomes a part of the manifest, so it must be a short text.
func (c *curlFlags) readFile(name string) string {
	const maxBytes = yamlfile.MaxFileBytes / 4
	if info, err := fs.Stat(c.folder, name); err != nil || !info.Mode().IsRegular() || info.Size() > maxBytes {
		c.refuseIf(true, fmt.Sprintf("the request reads a file that is missing, or larger than %d KiB; paths start at the service's folder", maxBytes>>10))
		return ""
	}
	content, err := fs.ReadFile(c.folder, name)
	content = yamlfile.ToUTF8(content)
	c.refuseIf(err != nil || !utf8.Valid(content) || slices.Contains(content, 0), "the request reads a file that is not readable text; "+runAsCommand)
	return escape(string(content))
}

// readCurl reads the arguments of curl, or those of grpcurl, which has the same flags for the body and the headers.
func (p *Parsed) readCurl(program string, args []string, folder fs.FS) error {
	c := newCurlFlags(program, folder)
	method, isQuery, urls := c.StringP("request", "X", "", ""), c.BoolP("get", "G", false, ""), c.StringArray("url", nil, "")
	proto, protoFolder := c.String("proto", "", ""), c.String("import-path", "", "")
	for i := 0; i < len(args) && program == "grpcurl"; i++ {
		args[i] = regexp.MustCompile(`^-\w\w`).ReplaceAllString(args[i], "-$0") // its long flags have one dash
	}
	if err := c.Parse(args); err != nil { // the end of the error repeats the whole word, which may hold a value
		return fmt.Errorf("init cannot read this %s command (%s); leave the flag out; %s", program, strings.SplitN(err.Error(), " in -", 2)[0], runAsCommand)
	}
	// A line continuation that was pasted on one line leaves a blank word.
	words := slices.DeleteFunc(append(*urls, c.Args()...), func(word string) bool { return strings.TrimSpace(word) == "" })
	body, address := strings.Join(c.data, "&"), strings.TrimSpace(append(words, "")[0])
	if p.Request.Body, p.Request.Headers = body, c.headers; program == "grpcurl" {
		c.refuseIf(len(words) != 2 || !matches(`\w[./]\w+$`, words[1]), "the grpcurl command must end with the address and the method, such as localhost:50051 shop.Orders/Create")
		err := cmp.Or(c.err, p.setURL("", address))
		p.Request.HTTP, p.Request.GRPC = "", regexp.MustCompile(`\.(\w+)$`).ReplaceAllString(append(words, "", "")[1], "/$1")
		if *proto != "" {
			p.Request.Proto = path.Join(*protoFolder, *proto)
		}
		return err
	}
	c.refuseIf(len(words) != 1, "the curl command must have exactly one URL; put the URL and the body in quotes")
	if !c.Changed("globoff") { // a browser escapes the characters that curl would take for a pattern
		address = regexp.MustCompile(`\\([\[\]{}])`).ReplaceAllString(address, "$1")
	}
	switch {
	case c.formParts != nil:
		c.refuseIf(c.data != nil || *isQuery, "curl cannot send --form together with --data or --get; leave one of them out")
		p.Request.Body, *method = c.finishForm(), cmp.Or(*method, "POST")
	case *isQuery && body != "":
		p.Request.Body, address = "", address+map[bool]string{false: "?", true: "&"}[strings.Contains(address, "?")]+body
	case c.data != nil:
		*method = cmp.Or(*method, "POST")
	}
	if matches(`^\s*[^\s{\[]`, p.Request.Body) && !c.Changed("json") && c.headerName("Content-Type") == "" {
		c.addHeader("Content-Type: application/x-www-form-urlencoded")
	}
	return cmp.Or(c.err, p.setURL(strings.ToUpper(cmp.Or(*method, "GET")), address))
}
