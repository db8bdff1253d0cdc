package openapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// MaxBytes limits a document together with the files that it refers to.
const MaxBytes = 32 << 20

var (
	// ErrNoDocument is for a text that is something else. Many services answer every path.
	ErrNoDocument = errors.New("it is no OpenAPI or Swagger document")
	// ErrTooLarge is for a document beyond [MaxBytes].
	ErrTooLarge = errors.New("the OpenAPI document is larger than 32 MiB; cut it down to the routes that matter, or give those with --request")

	versionPattern = regexp.MustCompile(`^["']?\s*:\s*["']?[23]`)
	prefixPattern  = lazyregexp.New(`["'](Token|JWT)["' ]`)
	originPattern  = lazyregexp.New(`^([\w{}]*:)?//[^/]*`)
)

// Document is what a service says about its routes. It is not safe for concurrent use.
type Document struct {
	// Routes are sorted by their paths.
	Routes []*Route
	// Bases are the paths that may stand before a route's own. The last one is empty. The servers' hosts are never used.
	Bases []string
	// TokenPath is where OAuth's password flow logs in, and KeyHeader the header for an API key. Both may be empty.
	TokenPath, KeyHeader string
	// TokenPrefix is the word before a token in the header Authorization. It is empty for Bearer.
	TokenPrefix string
	// HasBasicLogin means that each request carries the user's name and password.
	HasBasicLogin bool

	source *source
}

// BrokenReference returns the first $ref that a route or a request has needed so far and that could not be followed, or "".
func (d Document) BrokenReference() string {
	if d.source == nil {
		return ""
	}
	return d.source.brokenReference
}

// Read reads a document from a file. It follows references only to other files of the folder.
func Read(folder fs.FS, name string) (Document, error) {
	s := newSource(folder)
	text, err := s.read(name)
	if err != nil {
		return Document{}, err
	}
	return s.parse(text, name)
}

// Parse reads a document that a service has served, in JSON or YAML. It follows no reference to another document.
func Parse(text []byte) (Document, error) {
	s := newSource(nil)
	s.bytesLeft -= int64(len(text))
	return s.parse(yamlfile.ToUTF8(text), "document")
}

// source supplies the files of one document. Its folder may be nil.
type source struct {
	folder     fs.FS
	bytesLeft  int64
	fileByName map[string]*file
	// err is about the first referenced file that could not be read.
	err             error
	brokenReference string
}

func newSource(folder fs.FS) *source {
	return &source{folder: folder, bytesLeft: MaxBytes, fileByName: map[string]*file{}}
}

func (s *source) read(name string) ([]byte, error) {
	file, err := s.folder.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	text, err := io.ReadAll(io.LimitReader(file, s.bytesLeft+1))
	s.bytesLeft -= int64(len(text))
	return yamlfile.ToUTF8(text), err
}

func (s *source) decode(text []byte) (any, error) {
	if s.bytesLeft < 0 {
		return nil, ErrTooLarge
	}
	return decode(text)
}

// referencedFile returns a file without a tree if the folder lacks it, or if it cannot be read.
func (s *source) referencedFile(name string) *file {
	if known := s.fileByName[name]; known != nil {
		return known
	}
	f := &file{source: s, name: name}
	if s.fileByName[name] = f; !s.hasFile(name) {
		return f
	}
	text, err := s.read(name)
	if err == nil {
		f.tree, err = s.decode(text)
	}
	if err != nil && s.err == nil {
		s.err = fmt.Errorf("%s: %w", name, err)
	}
	return f
}

func (s *source) hasFile(name string) bool {
	if s.folder == nil || !fs.ValidPath(name) {
		return false
	}
	info, err := fs.Stat(s.folder, name)
	return err == nil && info.Mode().IsRegular()
}

// mayHaveVersion reports whether a text has the key with a known version. It spares other texts the decoding, and its errors.
func mayHaveVersion(text []byte, key string) bool {
	for {
		before, rest, isFound := bytes.Cut(text, []byte(key))
		if !isFound {
			return false
		}
		isKey := len(before) == 0 || bytes.ContainsAny(before[len(before)-1:], "\n\"'")
		if text = rest; isKey && versionPattern.Match(rest) {
			return true
		}
	}
}

func (s *source) parse(text []byte, name string) (Document, error) {
	if !mayHaveVersion(text, "openapi") && !mayHaveVersion(text, "swagger") {
		return Document{}, ErrNoDocument
	}
	tree, err := s.decode(text)
	if err != nil {
		return Document{}, err
	}
	s.fileByName[name] = &file{s, name, tree}
	root := node{tree, s.fileByName[name]}
	if root.get("paths").object() == nil {
		return Document{}, ErrNoDocument
	}
	d := Document{Bases: basesOf(root), Routes: routesOf(root), source: s}
	d.readSchemes(root.get("components").get("securitySchemes"))
	d.readSchemes(root.get("securityDefinitions"))
	for _, r := range d.Routes { // a service that checks the header by itself declares no scheme
		d.KeyHeader = cmp.Or(d.KeyHeader, r.keyHeader())
	}
	if s.err != nil {
		return Document{}, s.err
	}
	return d, nil
}

func basesOf(root node) (bases []string) {
	var urls []string
	if base := root.text("basePath"); base != "" {
		urls = append(urls, "/"+strings.TrimPrefix(base, "/"))
	}
	for _, server := range root.list("servers") {
		urls = append(urls, server.text("url"))
	}
	for _, url := range urls {
		if base := strings.TrimSuffix(originPattern.ReplaceAllString(url, ""), "/"); strings.HasPrefix(base, "/") && !strings.Contains(base, "{") {
			bases = append(bases, base)
		}
	}
	return append(slices.Compact(bases), "")
}

func routesOf(root node) (routes []*Route) {
	paths := root.get("paths")
	for _, path := range paths.keys() {
		item := paths.get(path)
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
			if o := item.get(strings.ToLower(method)); o.object() != nil {
				r := &Route{Method: method, Path: path, parameters: slices.Concat(item.list("parameters"), o.list("parameters"))}
				r.readBody(o, root)
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// readBody chooses the media type. Swagger lists a body, or the fields of a form, among the parameters.
func (r *Route) readBody(operation, root node) {
	preferJSON := func(types []string) string { return types[max(0, slices.Index(types, jsonType))] }
	if content := operation.get("requestBody").get("content"); len(content.object()) > 0 {
		r.mediaType = preferJSON(content.keys())
		r.media = content.get(r.mediaType)
	} else if bodies := r.parametersIn("body"); len(bodies) > 0 {
		r.mediaType, r.media = preferJSON(consumedTypes(operation, root)), bodies[0]
	} else if len(r.parametersIn("formData")) > 0 {
		r.mediaType = formType
	}
}

// consumedTypes returns Swagger's media types from the first place that has some.
func consumedTypes(places ...node) (types []string) {
	for _, place := range places {
		for _, name := range place.dataList("consumes") {
			types = append(types, fmt.Sprint(name))
		}
		if len(types) > 0 {
			return types
		}
	}
	return []string{jsonType}
}

func (d *Document) readSchemes(schemes node) {
	for _, name := range schemes.keys() {
		s := schemes.get(name)
		tokenURL, isInHeader := s.get("flows").get("password").text("tokenUrl"), s.text("in") == "header"
		if s.text("flow") == "password" {
			tokenURL = s.text("tokenUrl")
		}
		switch {
		case tokenURL != "":
			d.TokenPath = "/" + strings.TrimPrefix(originPattern.ReplaceAllString(tokenURL, ""), "/")
		case strings.EqualFold(s.text("scheme"), "basic"), s.text("type") == "basic":
			d.HasBasicLogin = true
		case isInHeader && !strings.EqualFold(s.text("name"), "Authorization"):
			d.KeyHeader = cmp.Or(d.KeyHeader, s.text("name"))
		case isInHeader && !strings.Contains(s.text("description"), "Bearer"): // OpenAPI has no field for the prefix
			d.TokenPrefix = strings.Trim(prefixPattern.FindString(s.text("description")), `"' `)
		}
	}
}
