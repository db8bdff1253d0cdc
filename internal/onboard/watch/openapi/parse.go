package openapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi2"
	"github.com/getkin/kin-openapi/openapi2conv"
	"github.com/getkin/kin-openapi/openapi3"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// MaxBytes limits a document together with the files that it refers to.
const MaxBytes = 1 << 20

var (
	// ErrNoDocument is for a text that is something else. Many services answer every path.
	ErrNoDocument = errors.New("it is no OpenAPI or Swagger document")
	// ErrTooLarge is for a document beyond [MaxBytes].
	ErrTooLarge = errors.New("the OpenAPI document is larger than 1 MiB; cut it down to the routes that matter, or give those with --request")

	versionPattern = regexp.MustCompile(`(?m)(?:^|["'])(openapi|swagger)["']?\s*:\s*["']?[23]`)
	prefixPattern  = regexp.MustCompile(`["'](Token|JWT)["' ]`)
	originPattern  = regexp.MustCompile(`^([\w{}]*:)?//[^/]*`)
)

// Document is what a service says about its routes.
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
}

// Read reads a document from a file. It follows references only to other files of the folder.
func Read(folder fs.FS, name string) (Document, error) {
	s := &source{folder: folder, bytesLeft: MaxBytes, textByName: map[string][]byte{}}
	text, err := s.read(name)
	if err != nil {
		return Document{}, err
	}
	return s.parse(text, name)
}

// Parse reads a document that a service has served, in JSON or YAML. It follows no reference to another document.
func Parse(text []byte) (Document, error) { return (&source{}).parse(text, "document") }

// source supplies the files of one document. Its folder may be nil.
type source struct {
	folder     fs.FS
	bytesLeft  int64
	textByName map[string][]byte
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

func (s *source) readReferenced(_ *openapi3.Loader, location *url.URL) ([]byte, error) {
	name := path.Clean(location.Path)
	if location.Host != "" || !s.hasFile(name) {
		return nil, fmt.Errorf("%s is no file of the service's folder", location)
	}
	if s.textByName[name] != nil {
		return s.textByName[name], nil
	}
	text, err := s.read(name)
	if err == nil {
		s.textByName[name], err = s.simplify(text, name)
	}
	return s.textByName[name], err
}

func (s *source) hasFile(name string) bool {
	if s.folder == nil || !fs.ValidPath(name) {
		return false
	}
	info, err := fs.Stat(s.folder, name)
	return err == nil && info.Mode().IsRegular()
}

func (s *source) parse(text []byte, name string) (_ Document, err error) {
	defer func() {
		if recover() != nil {
			err = errors.New("the OpenAPI library gave up on the document; check it with a validator")
		}
	}()
	version := versionPattern.FindSubmatch(text)
	if version == nil {
		return Document{}, ErrNoDocument
	}
	if text, err = s.simplify(text, name); err != nil {
		return Document{}, err
	}
	loader, location := openapi3.NewLoader(), &url.URL{Path: name}
	loader.IsExternalRefsAllowed, loader.ReadFromURIFunc = true, s.readReferenced
	var loaded *openapi3.T
	var swagger openapi2.T
	if string(version[1]) == "openapi" {
		loaded, err = loader.LoadFromDataWithPath(text, location)
	} else if err = json.Unmarshal(text, &swagger); err == nil {
		swagger.Host = "localhost" // without a host, the conversion drops the base path
		loaded, err = openapi2conv.ToV3WithLoader(&swagger, loader, location)
	}
	if err != nil {
		return Document{}, err
	}
	return documentOf(loaded), nil
}

func documentOf(loaded *openapi3.T) (d Document) {
	for _, server := range loaded.Servers {
		if base := strings.TrimSuffix(originPattern.ReplaceAllString(server.URL, ""), "/"); strings.HasPrefix(base, "/") && !strings.Contains(base, "{") {
			d.Bases = append(d.Bases, base)
		}
	}
	d.Bases = append(slices.Compact(d.Bases), "")
	items := loaded.Paths.Map()
	for _, path := range slices.Sorted(maps.Keys(items)) {
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
			if o := items[path].GetOperation(method); o != nil {
				d.Routes = append(d.Routes, &Route{Method: method, Path: path, parameters: slices.Concat(items[path].Parameters, o.Parameters), body: o.RequestBody})
			}
		}
	}
	d.readSchemes(cmp.Or(loaded.Components, &openapi3.Components{}).SecuritySchemes)
	for _, r := range d.Routes { // a service that checks the header by itself declares no scheme
		d.KeyHeader = cmp.Or(d.KeyHeader, r.keyHeader())
	}
	return d
}

func (d *Document) readSchemes(schemes openapi3.SecuritySchemes) {
	for _, name := range slices.Sorted(maps.Keys(schemes)) {
		switch s := schemes[name].Value; {
		case s.Flows != nil && s.Flows.Password != nil:
			d.TokenPath = "/" + strings.TrimPrefix(originPattern.ReplaceAllString(s.Flows.Password.TokenURL, ""), "/")
		case strings.EqualFold(s.Scheme, "basic"):
			d.HasBasicLogin = true
		case s.In == openapi3.ParameterInHeader && !strings.EqualFold(s.Name, "Authorization"):
			d.KeyHeader = cmp.Or(d.KeyHeader, s.Name)
		case s.In == openapi3.ParameterInHeader && !strings.Contains(s.Description, "Bearer"): // OpenAPI has no field for the prefix
			d.TokenPrefix = strings.Trim(prefixPattern.FindString(s.Description), `"' `)
		}
	}
}
