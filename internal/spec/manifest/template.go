package manifest

import (
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"text/template"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/compose"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Expand replaces the templates in a text, such as {{.Postgres.URL}}. A template can use the fields of
// [Addresses], and an unknown name is an error. The syntax is that of text/template, plus the function json, which
// quotes a string for JSON, and urldecode, which undoes percent-encoding.
func Expand(text string, a Addresses) (string, error) {
	return expandTemplate(text, a, "missingkey=error")
}

func expandTemplate(text string, names any, option string) (string, error) {
	if !strings.Contains(text, "{{") {
		return text, nil
	}
	parsed, err := template.New("").Option(option).Funcs(template.FuncMap{"json": quoteJSON, "urldecode": url.PathUnescape, "fresh": Fresh}).Parse(text)
	if err != nil {
		return "", fmt.Errorf("read the template %s: %s", fieldrule.QuoteTruncated(text), simplifyTemplateError(err))
	}
	var out strings.Builder
	if err := parsed.Execute(&out, names); err != nil {
		return "", fmt.Errorf("expand the template %s: %s", fieldrule.QuoteTruncated(text), simplifyTemplateError(err))
	}
	return out.String(), nil
}

// quoteJSON returns a text as a JSON string, with its quotes.
func quoteJSON(text string) (string, error) {
	quoted, err := json.Marshal(text)
	return string(quoted), err
}

// simplifyTemplateError removes the position from an error of text/template. The templates are so short that a
// position does not help.
func simplifyTemplateError(err error) string {
	text := strings.TrimPrefix(err.Error(), "template: ")
	if _, after, ok := strings.Cut(text, ">: "); ok {
		before, _, _ := strings.Cut(after, " in type ") // the names of our Go types mean nothing to a user
		return before
	}
	return strings.TrimLeft(text, ":0123456789 ")
}

// templateScope lists the names that a template may use at one place in a manifest. The field sampleData is a
// struct with exactly those names as fields, so a template that uses any other name fails to expand.
type templateScope struct {
	sampleData   any
	allowedNames []string
}

// migrationTemplateScope returns the names that the templates of a migration command may use. A migration command can only
// use the addresses of the template database and of the side services, and the data folder.
func migrationTemplateScope() templateScope {
	return newTemplateScope(struct {
		databaseTemplateFields
		serviceTemplateFields
		Data string
		TLS  TrustFiles
	}{}, nil)
}

// databaseTemplateFields holds both spellings of the database's address.
type databaseTemplateFields struct {
	Database DatabaseAddress
	Postgres PostgresAddress
}

// commonTemplateFields holds the fields that the templates of every process can use.
type commonTemplateFields struct {
	databaseTemplateFields
	Broker                         BrokerAddress
	Topic, Stream, Instance, Index string
}

// processTemplateFields holds the fields that the templates of every role can use.
type processTemplateFields struct {
	commonTemplateFields
	serviceTemplateFields
	destinationTemplateFields
	Port, Data string
	TLS        TrustFiles
}

// processTemplateScope returns the names that the templates in a role's command, environment and files may use. The
// order's fields are not included, because no order exists when a process starts.
func processTemplateScope(p Process) templateScope {
	if len(p.Files) == 0 {
		return newTemplateScope(processTemplateFields{}, nil)
	}
	return newTemplateScope(struct {
		processTemplateFields
		Files string
	}{}, nil)
}

// consumerTemplateScope is [processTemplateScope] with the app's address.
func consumerTemplateScope(p Process) templateScope {
	type consumer struct {
		processTemplateFields
		App AppAddress
	}
	if len(p.Files) == 0 {
		return newTemplateScope(consumer{}, nil)
	}
	return newTemplateScope(struct {
		consumer
		Files string
	}{}, nil)
}

// orderTemplateFields holds the fields that the templates in an order's SQL statements and HTTP requests can use.
type orderTemplateFields struct{ Order, Customer, UUID, CustomerUUID, Number, Padding string }

// sqlStatementTemplateScope returns the names that the templates in an order's SQL statements may use.
func sqlStatementTemplateScope() templateScope {
	return newTemplateScope(struct {
		commonTemplateFields
		orderTemplateFields
	}{}, nil)
}

// requestTemplateScope returns the names that the templates in an order's HTTP request may use. The argument saved lists
// the names of the values that earlier requests saved from their responses.
func requestTemplateScope(saved []string) templateScope {
	return newTemplateScope(requestTemplateFields{Saved: placeholdersForSavedNames(saved)}, saved)
}

// operationTemplateScope is like [requestTemplateScope], for a request about an order that exists.
func operationTemplateScope(saved []string) templateScope {
	return newTemplateScope(struct {
		requestTemplateFields
		ID string
	}{requestTemplateFields: requestTemplateFields{Saved: placeholdersForSavedNames(saved)}}, saved)
}

// requestTemplateFields holds the fields that the templates of every request can use.
type requestTemplateFields struct {
	commonTemplateFields
	serviceTemplateFields
	destinationTemplateFields
	Port, Data string
	orderTemplateFields
	Saved map[string]string
}

// placeholdersForSavedNames returns a placeholder value for each name that a template can use as {{.Saved.NAME}}.
func placeholdersForSavedNames(saved []string) map[string]string {
	sample := map[string]string{}
	for _, name := range saved {
		sample[name] = "x"
	}
	return sample
}

func newTemplateScope(sample any, saved []string) templateScope {
	n := templateScope{sampleData: sample}
	var walk func(prefix string, t reflect.Type)
	walk = func(prefix string, t reflect.Type) {
		for field := range t.Fields() {
			switch {
			case field.Type == reflect.TypeFor[serviceTemplateFields](): // see withServices
			case field.Type == reflect.TypeFor[destinationTemplateFields](): // see withDestinations
			case field.Type == reflect.TypeFor[PostgresAddress](): // an error lists only one spelling
			case field.Anonymous:
				walk(prefix, field.Type)
			case field.Type.Kind() == reflect.Struct:
				walk(prefix+"."+field.Name, field.Type)
			case field.Type.Kind() == reflect.Map:
				for _, key := range saved {
					n.allowedNames = append(n.allowedNames, prefix+"."+field.Name+"."+key)
				}
			default:
				n.allowedNames = append(n.allowedNames, prefix+"."+field.Name)
			}
		}
	}
	walk("", reflect.TypeOf(sample))
	return n
}

// templateDependsOn reports whether a template uses certain fields of [Addresses]. The callback vary chooses those
// fields by setting them to a given word. The template is expanded with two different words, and the two results
// are compared.
func templateDependsOn(text string, saved []string, vary func(a *Addresses, word string)) bool {
	expanded := func(word string) string {
		a := Addresses{Saved: placeholdersForSavedNames(saved)}
		vary(&a, word)
		out, _ := expandTemplate(text, a, "missingkey=zero") // an invalid template gives "" for both values, so it counts as not using the fields
		return out
	}
	return expanded("one") != expanded("two")
}

// checkTemplate expands a text with the scope's sample values. If that fails, it records a problem and returns
// false.
func checkTemplate(f *problemList, key, text string, n templateScope) (string, bool) {
	n = n.withServices(f.serviceNames).withDestinations(f.destinationNames)
	out, err := expandTemplate(text, n.sampleData, "missingkey=error")
	const sharedURL = ".Broker.SharedURL"
	switch {
	case err != nil:
		known := slices.DeleteFunc(slices.Clone(n.allowedNames), func(name string) bool { return name == sharedURL && !f.hasSharedURL })
		known = slices.DeleteFunc(known, func(name string) bool { return strings.HasPrefix(name, ".TLS.") && !f.hasTLS })
		f.add(key, "%v; known: %s", err, strings.Join(known, ", "))
	case !f.hasTLS && templateDependsOn(text, nil, func(a *Addresses, word string) { a.TLS = TrustFiles{word, word} }):
		f.add(key, "the files of {{.TLS}} exist only with tls: true; write that at the top level")
	case !f.hasSharedURL && templateDependsOn(text, nil, func(a *Addresses, word string) { a.Broker.SharedURL = word }):
		f.add(key, "{{%s}} exists only with broker: {kind: http}, and not for a sender in a container; write {{.Broker.URL}}", sharedURL)
	}
	return out, err == nil
}

// Escape returns a template that expands to exactly the given text.
func Escape(text string) string { return compose.Escape(text) }
