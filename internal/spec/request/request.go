// Package request reads the request and the commands that a user gives to init, and finds the request's fields.
package request

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Parsed is a request as a manifest writes it.
type Parsed struct {
	Request manifest.Request
	Port    int // the port in the user's URL, or 0 if the text names none
	// QuotedNames are the variables that stand in single quotes, and may therefore be plain text.
	QuotedNames []string
}

// Options say what a request can refer to.
type Options struct {
	// Folder has the files that curl reads.
	Folder fs.FS
	// HasEarlierAnswers means that a setup step comes before the request.
	HasEarlierAnswers bool
}

const runAsCommand = `to run it as a command instead, write sh -c "..."`

var (
	ownTemplate = lazyregexp.New(`\{\{ *(?:(?:json|urlquery|urldecode) )?\.[A-Z][\w.]* *\}\}`)
	requestLine = lazyregexp.New(`(?s)^([A-Z]+) +((?:/|https?://)(?:\{\{.*?\}\}|\S)*)\s*(.*)$`)
	ownAddress  = lazyregexp.New(`^(?i:http://)?(?:(?i:localhost)|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]|\{\{\.Saved\.\w+\}\}|)(?::(\d{1,5})|:\{\{[\w.]+\}\})?([/?][^#]*)?(?:#.*)?$`)
	localURL    = lazyregexp.New(`http://(?:localhost|127\.0\.0\.1):(\d{1,5})\b`)
)

// Parse reads a curl or grpcurl command, a line such as POST /orders {}, or any other command. No error shows a secret.
func Parse(text string, o Options) (p Parsed, err error) {
	text, p.QuotedNames = replaceVariables(strings.TrimPrefix(strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")), "$ "), o.HasEarlierAnswers)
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
		err = p.readCurl(c.program, c.words[1:], o.Folder)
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
	if method != "" { // gRPC has no such header
		KeepHost(&p.Request, hostInURL.FindStringSubmatch(address)[1])
	}
	return nil
}
