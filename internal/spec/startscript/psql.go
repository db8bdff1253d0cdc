package startscript

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// sqlOfCall returns what psql would run with these arguments. The login does not matter, because the schema is applied as a superuser.
func sqlOfCall(args []string, input func() string) (string, error) {
	flags := pflag.NewFlagSet("psql", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	commands, variables := flags.StringArrayP("command", "c", nil, ""), flags.StringArrayP("set", "v", nil, "")
	database, file := flags.StringP("dbname", "d", "", ""), flags.StringP("file", "f", "-", "")
	flags.StringArrayVar(variables, "variable", nil, "")
	for short, long := range map[string]string{"U": "username", "h": "host", "p": "port"} {
		flags.StringP(long, short, "", "")
	}
	for short, long := range map[string]string{"q": "quiet", "t": "tuples-only", "A": "no-align", "X": "no-psqlrc", "w": "no-password", "1": "single-transaction", "a": "echo-all"} {
		flags.BoolP(long, short, false, "")
	}
	if err := flags.Parse(args); err != nil {
		return "", fmt.Errorf("it runs psql with an %w", err)
	}
	if *file != "-" {
		return "", errors.New("it gives psql the file " + *file)
	}
	sql := strings.Join(*commands, ";\n")
	if len(*commands) == 0 {
		sql = withVariables(input(), *variables)
	}
	if *database == "" {
		*database = flags.Arg(0)
	}
	if *database != "" {
		sql = `\connect ` + *database + "\n" + sql
	}
	return sql + "\n;\n", nil
}

var variablePattern = lazyregexp.New(`::?(\w+|'\w+'|"\w+")`)

// withVariables replaces :name, :'name' and :"name". It takes the variables as NAME=value.
func withVariables(sql string, variables []string) string {
	valueByUse := map[string]string{}
	for _, assignment := range variables {
		name, value, _ := strings.Cut(assignment, "=")
		valueByUse[":"+name] = value
		for _, quote := range []string{`'`, `"`} {
			valueByUse[":"+quote+name+quote] = quote + strings.ReplaceAll(value, quote, quote+quote) + quote
		}
	}
	return variablePattern.ReplaceAllStringFunc(sql, func(use string) string {
		if value, isSet := valueByUse[use]; isSet {
			return value
		}
		return use
	})
}
