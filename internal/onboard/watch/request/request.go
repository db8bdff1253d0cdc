// Package request reads the request and the commands that a user gives to init, and finds the request's fields.
package request

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Parsed is a request as a manifest writes it.
type Parsed struct {
	Request manifest.Request
	Port    int // the port in the user's URL, or 0 if the text names none
}

const runAsCommand = `to run it as a command instead, write sh -c "..."`

var (
	ownTemplate = regexp.MustCompile(`\{\{ *(?:(?:json|urlquery) )?\.[A-Z][\w.]* *\}\}`)
	expansion   = regexp.MustCompile(`[\\$]\$|\B\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\}|\$\((?:uuidgen[^()]*|date \+%s[%\dN]*)\)`)
	requestLine = regexp.MustCompile(`(?s)^([A-Z]+) +((?:/|https?://)(?:\{\{.*?\}\}|\S)*)\s*(.*)$`)
	ownAddress  = regexp.MustCompile(`^(?i:http://)?(?:(?i:localhost)|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]|\{\{\.Saved\.\w+\}\}|)(?::(\d{1,5})|:\{\{[\w.]+\}\})?([/?][^#]*)?(?:#.*)?$`)
	localURL    = regexp.MustCompile(`http://(?:localhost|127\.0\.0\.1):(\d{1,5})\b`)
)

// Parse reads a curl or grpcurl command, a line such as POST /orders {}, or any other command. No error shows a secret.
func Parse(text string) (p Parsed, err error) {
	text = replaceVariables(strings.TrimPrefix(strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), "$ "))
	c, err := parseCommand(text)
	switch line := requestLine.FindStringSubmatch(escape(text)); {
	case line != nil:
		p.Request.Body, err = line[3], p.setURL(line[1], line[2])
	case err != nil:
	case c.program != "curl" && c.program != "grpcurl":
		if p.Request.Run = c.words; c.needsShell || c.hasGlobOrPipe || len(c.env) > 0 {
			p.Request.Run = []string{"sh", "-c", escape(text)}
		}
		for i, word := range p.Request.Run {
			if at := localURL.FindStringSubmatch(word); at != nil && p.Port == 0 {
				p.Port, _ = strconv.Atoi(at[1])
				p.Request.Run[i] = regexp.MustCompile(at[0]+`\b`).ReplaceAllString(word, "http://127.0.0.1:{{.Port}}")
			}
		}
	case c.needsShell:
		err = fmt.Errorf("the %s command needs a shell; put its URL in quotes, and write out what comes from a file or another command; %s", c.program, runAsCommand)
	default:
		err = p.readCurl(c.program, c.words[1:])
	}
	return p, err
}

// SplitCommand splits a start command into its words and the variables that it sets before them. A text that needs
// a shell is given to sh. The results are templates.
func SplitCommand(text string) (argv []string, env map[string]string, err error) {
	c, err := parseCommand(text)
	if c.needsShell || c.hasGlobOrPipe {
		shell := "sh"
		if matches(`(^|[;&] *)source `, text) { // the sh of Debian and Ubuntu lacks this command
			shell = "bash"
		}
		return []string{shell, "-c", escape(text)}, nil, err
	}
	return c.words, c.env, err
}

// SplitPaths returns the words of a text without expanding their patterns, or nil if the text needs a shell.
func SplitPaths(text string) []string {
	c, err := parseCommand(strings.ReplaceAll(text, ".sql,", ".sql "))
	if err != nil || c.needsShell || len(c.env) > 0 {
		return nil
	}
	return c.words
}

// command is the first simple command of a text. A glob or a pipe does not change what curl sends, so it is noted apart.
type command struct {
	program                   string
	words                     []string
	env                       map[string]string
	needsShell, hasGlobOrPipe bool
}

func parseCommand(text string) (c command, err error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil || len(file.Stmts) == 0 {
		return c, errors.New("the command is empty, or a quote or a bracket in it has no partner; write it as you would in a shell")
	}
	c.env, c.needsShell = map[string]string{}, len(file.Stmts) > 1
	syntax.Walk(file, func(node syntax.Node) bool {
		switch n := node.(type) {
		case nil, *syntax.File, *syntax.Lit, *syntax.SglQuoted, *syntax.DblQuoted:
		case *syntax.Stmt:
			c.needsShell = c.needsShell || n.Background || n.Negated
		case *syntax.BinaryCmd:
			c.hasGlobOrPipe, c.needsShell = true, c.needsShell || n.Op != syntax.Pipe
		case *syntax.Word:
			c.hasGlobOrPipe = c.hasGlobOrPipe || slices.ContainsFunc(n.Parts, func(part syntax.WordPart) bool {
				unquoted, ok := part.(*syntax.Lit)
				return ok && strings.ContainsAny(unquoted.Value, "*?[~")
			})
		case *syntax.Assign:
			value, _ := expand.Literal(&expand.Config{}, n.Value) // an expansion is left to the shell
			c.env[cmp.Or(n.Name, &syntax.Lit{}).Value] = escape(value)
		case *syntax.CallExpr:
			if words, _ := expand.Fields(&expand.Config{}, n.Args...); c.words == nil && len(n.Args) > 0 {
				c.words, c.program = words, path.Base(n.Args[0].Lit()) // words is empty if it takes a shell to expand them
			}
		default:
			c.needsShell = true
			return false
		}
		return true
	})
	for i, word := range c.words {
		c.words[i] = escape(word)
	}
	c.needsShell = c.needsShell || len(c.words) == 0 || c.words[0] == "exec"
	return c, nil
}

// replaceVariables puts templates in place of a shell's variables, whatever their quotes. It leaves a name that the
// text defines itself: a script's variable, a parameter of GraphQL, or a JSON key such as "$type".
func replaceVariables(text string) string {
	return expansion.ReplaceAllStringFunc(text, func(found string) string {
		switch name := strings.Trim(found, `\${}`); {
		case strings.HasPrefix(name, "(uuidgen"):
			return uuidTemplate
		case strings.HasPrefix(name, "(date") || name == "RANDOM":
			return numberTemplate
		case matches(`^(|HOME|PATH|PWD)$`, name) || matches(`(^|; *)`+name+`=|\$`+name+`(: |":|:[A-Z\[])`, text):
			return found
		case name == manifest.EnvPort:
			return "{{.Port}}"
		default:
			return "{{.Saved." + name + "}}"
		}
	})
}

// escape returns a template in which only our own templates have a meaning.
func escape(text string) string { return changeOutsideTemplates(text, manifest.Escape) }

func changeOutsideTemplates(text string, change func(string) string) (result string) {
	from := 0
	for _, at := range ownTemplate.FindAllStringIndex(text, -1) {
		before := regexp.MustCompile(`\{$`).ReplaceAllString(change(text[from:at[0]]), `{{"{"}}`)
		result, from = result+before+text[at[0]:at[1]], at[1]
	}
	return result + change(text[from:])
}

// setURL also takes a variable for the service's address, as in $BASE_URL/orders.
func (p *Parsed) setURL(method, address string) error {
	parts := ownAddress.FindStringSubmatch(address)
	if p.Port, _ = strconv.Atoi(append(parts, "", "")[1]); parts == nil || p.Port > 65535 {
		return errors.New("outboxtest sends requests only to the service that it starts, and without TLS; write the address as http://localhost:PORT, and a login with -u")
	}
	p.Request.HTTP = method + " /" + changeOutsideTemplates(strings.TrimPrefix(parts[2], "/"), strings.NewReplacer(" ", "%20").Replace)
	return nil
}

// readCurl reads the arguments of curl, or those of grpcurl, which has the same flags for the body and the headers.
func (p *Parsed) readCurl(program string, args []string) (err error) {
	flags := pflag.NewFlagSet(program, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	define := func(names, valueIfNone string, use func(string)) {
		for name := range strings.FieldsSeq(names) {
			long, short, _ := strings.Cut(name, "/")
			flags.FuncP(long, short, "", func(value string) error { use(value); return nil })
			flags.Lookup(long).NoOptDefVal = valueIfNone
		}
	}
	refuse := func(isWrong bool, message string) {
		if isWrong && err == nil {
			err = errors.New(message)
		}
	}
	header := func(line string) {
		name, value, ok := strings.Cut(line, ":")
		refuse(!ok, `a header has no colon; write it as -H 'Name: value'`)
		if value = strings.TrimSpace(value); value != "" && !matches(`(?i)^(content-length|accept-encoding|connection)$`, name) { // our client sets these
			separator := map[bool]string{true: "; ", false: ", "}[strings.EqualFold(name, "Cookie")]
			p.Request.Headers[name] = strings.TrimPrefix(p.Request.Headers[name]+separator, separator) + value
		}
	}
	const fromFile = "the request takes its body or its cookies from a file; write the file's content into the command"
	var data []string
	p.Request.Headers = map[string]string{}
	define("silent/s show-error/S include/i verbose/v location/L insecure/k fail/f globoff/g no-buffer/N ipv4/4 progress-bar/# compressed fail-with-body http1.1 no-progress-meter basic plaintext emit-defaults vv", "true", func(string) {})
	define("output/o write-out/w max-time/m dump-header/D cookie-jar/c user-agent/A referer/e connect-timeout retry noproxy", "", func(string) {})
	define("header/H rpc-header", "", header)
	define("cookie/b", "", func(cookie string) { refuse(!matches(`=|\{\{`, cookie), fromFile); header("Cookie:" + cookie) })
	define("data/d data-raw data-binary data-ascii json", "", func(text string) { refuse(strings.HasPrefix(text, "@"), fromFile); data = append(data, text) })
	define("user/u", "", func(login string) {
		refuse(strings.Contains(login, "{{"), "the login of -u cannot have a variable; write it out, or give the header Authorization")
		header("Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(login)))
	})
	define("data-urlencode", "", func(text string) {
		name := text[:strings.IndexByte(text, '=')+1]
		refuse(name == "" && strings.Contains(text, "@"), fromFile)
		data = append(data, name+changeOutsideTemplates(text[len(name):], url.QueryEscape))
	})
	method, isQuery, urls := flags.StringP("request", "X", "", ""), flags.BoolP("get", "G", false, ""), flags.StringArray("url", nil, "")
	proto, protoFolder := flags.String("proto", "", ""), flags.String("import-path", "", "")
	for i := 0; i < len(args) && program == "grpcurl"; i++ {
		args[i] = regexp.MustCompile(`^-\w\w`).ReplaceAllString(args[i], "-$0") // its long flags have one dash
	}
	if err := flags.Parse(args); err != nil { // the end of the error repeats the whole word, which may hold a value
		return fmt.Errorf("init cannot read this %s command (%s); leave the flag out; %s", program, strings.SplitN(err.Error(), " in -", 2)[0], runAsCommand)
	}
	// A line continuation that was pasted on one line leaves a blank word.
	words := slices.DeleteFunc(append(*urls, flags.Args()...), func(word string) bool { return strings.TrimSpace(word) == "" })
	body, address := strings.Join(data, "&"), strings.TrimSpace(append(words, "")[0])
	if p.Request.Body = body; program == "grpcurl" {
		refuse(len(words) != 2 || !matches(`\w[./]\w+$`, words[1]), "the grpcurl command must end with the address and the method, such as localhost:50051 shop.Orders/Create")
		err = cmp.Or(err, p.setURL("", address))
		p.Request.HTTP, p.Request.GRPC = "", regexp.MustCompile(`\.(\w+)$`).ReplaceAllString(append(words, "", "")[1], "/$1")
		if *proto != "" {
			p.Request.Proto = path.Join(*protoFolder, *proto)
		}
		return err
	}
	refuse(len(words) != 1, "the curl command must have exactly one URL; put the URL and the body in quotes")
	if *isQuery && body != "" {
		p.Request.Body, address = "", address+map[bool]string{false: "?", true: "&"}[strings.Contains(address, "?")]+body
	} else if data != nil {
		*method = cmp.Or(*method, "POST")
	}
	if matches(`^\s*[^\s{\[]`, p.Request.Body) && !flags.Changed("json") && !matches(`(?i)content-type:`, fmt.Sprint(p.Request.Headers)) {
		header("Content-Type: application/x-www-form-urlencoded")
	}
	return cmp.Or(err, p.setURL(strings.ToUpper(cmp.Or(*method, "GET")), address))
}
