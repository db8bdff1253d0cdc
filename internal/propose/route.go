package propose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// route is what a program answers by HTTP.
type route struct {
	method, path string
	where        Place
	span         // the text that handles it
}

// route is one that is handled from the hit that names it up to an offset.
func (h hit) route(method, path string, to int) route {
	return route{strings.ToUpper(method), path, h.where(), span{h.source, h.at, to}}
}

var (
	// decorated is @app.post("/orders"), @router.get('/x'), @app.route('/orders', methods=['POST']).
	decorated  = lazily(`(?m)^[ \t]*@(\w+)\.(post|get|route)\(\s*['"]([^'"\n]*)['"]([^\n]*)`)
	prefixed   = lazily(`(?m)^(\w+)\s*=\s*(?:\w+\.)?(?:APIRouter|Blueprint)\(([^\n]*)`)
	prefixText = lazily(`(?:url_)?prefix\s*[=:]\s*['"](/[^'"\n]*)['"]`)
	included   = lazily(`(?:include_router|register_blueprint)\(\s*([\w.]+)([^\n]*)`)
	doMethod   = lazily(`(?m)^([ \t]+)(?:async )?def do_(POST|GET)\(`)
	compared   = lazily(`(?:==|!=|===|!==|startswith\(|case\b|\bin\b\s*[(\[{])\s*['"](/[\w./-]*)['"]`)
	djangoPath = lazily(`\b(?:re_)?path\(\s*r?['"]\^?([^'"\n]*?)\$?['"]\s*,\s*(?:(include)\(\s*['"]([\w.]+)['"]|(?:\w+\.)*(\w+)(?:\.as_view\()?)`)

	nodeRoute  = lazily(`\b(\w+)\.(post|get|put)\(\s*['"` + "`" + `](/[^'"` + "`" + `\n]*)['"` + "`" + `]`)
	nodeUse    = lazily(`\b\w+\.(?:use|route|register)\(\s*(?:['"](/[^'"\n]*)['"]\s*,\s*)?(?:[\w.()]+\s*,\s*)*(?:require\(\s*['"](\.[^'"\n]*)['"]\)|(\w+))([^\n]*)`)
	nodeNames  = lazily(`(?:const|let|var|import)\s+\{?\s*(\w+)[^\n=]*?(?:=\s*require\(|from\s+)\s*['"](\.[^'"\n]*)['"]`)
	nodeObject = lazily(`method:\s*['"](POST|GET)['"]\s*,\s*(?:url|path):\s*['"](/[^'"\n]*)['"]`)
	nodePlain  = lazily(`\.method\s*[!=]==?\s*['"](POST|GET)['"]\s*(?:&&|\|\|)[^\n]*?[!=]==?\s*['"](/[^'"\n]*)['"]|[!=]==?\s*['"](/[^'"\n]*)['"]\s*(?:&&|\|\|)[^\n]*?\.method\s*[!=]==?\s*['"](POST|GET)['"]|\bcase\s+['"](POST|GET) (/[^'"\n]*)['"]`)
	nestClass  = lazily(`@Controller\(\s*(?:['"]([^'"\n]*)['"])?\s*\)`)
	nestRoute  = lazily(`@(Post|Get)\(\s*(?:['"]([^'"\n]*)['"])?\s*\)`)

	goPattern = lazily(`\.Handle(?:Func)?\(\s*"(?:(POST|GET)\s+)?(/[^"\n]*)"\s*,\s*(?:[\w.]+\()*(?:\w+\.)?(\w+)?([^\n]*)`)
	goRoute   = lazily(`\b(\w+)\.(Post|POST|Get|GET)\(\s*"(/[^"\n]*)"\s*,\s*(?:[^\n]*?,\s*)?(?:\w+\.)?(\w+)?`)
	goMethods = lazily(`\.Methods\(\s*(?:"(POST|GET)"|http\.Method(Post|Get))`)
	goPlain   = lazily(`Method\s*==\s*(?:"(POST|GET)"|http\.Method(Post|Get))\s*&&[^\n]*?Path\s*==\s*"(/[^"\n]*)"`)
	goGroup   = lazily(`\b(\w+)\s*:?=\s*\w+\.Group\(\s*"(/[^"\n]*)"`)
	goNested  = lazily(`\.Route\(\s*"(/[^"\n]*)"\s*,\s*func\([^)]*\)\s*\{`)
	goPost    = lazily(`MethodPost|"POST"`)

	springRoute = lazily(`@(Post|Get)Mapping\b(?:\(([^)\n]*)\))?`)
	springOther = lazily(`@RequestMapping\(([^)\n]*RequestMethod\.(POST|GET)[^)\n]*)\)`)
	springClass = lazily(`(?s)@RequestMapping\(([^)\n]*)\)[^{;]{0,400}?\bclass\b`)
	jaxRoute    = lazily(`(?s)@(POST|GET)\b[^{;]{0,200}?\bpublic\b`)
	jaxPath     = lazily(`@Path\(\s*"([^"\n]*)"`)
	aQuoted     = lazily(`"([^"\n]*)"`)

	goodPath = lazily(`^/[\w./~-]*$`)
)

// routesOf are the routes that a program's files have. Their paths may have parameters.
func routesOf(files []*source) []route {
	var list []route
	mounts := mountsOf(files)
	for _, s := range files {
		var found []route
		switch s.lang {
		case python:
			found = append(pythonRoutes(s), djangoRoutes(s, files)...)
		case node:
			found = nodeRoutes(s)
		case golang:
			found = goRoutes(s, files)
		case java:
			found = javaRoutes(s)
		}
		for _, r := range found {
			if prefix := mounts[s.path]; prefix != "" {
				r.path = join(prefix, r.path)
			}
			list = append(list, r)
		}
	}
	return list
}

// join is a prefix and a path behind it.
func join(prefix, rest string) string {
	if rest == "" || rest == "/" {
		if prefix != "" {
			return "/" + strings.Trim(prefix, "/")
		}
		return "/"
	}
	return "/" + strings.TrimPrefix(strings.Trim(prefix, "/")+"/"+strings.TrimPrefix(rest, "/"), "/")
}

// mountsOf are the prefixes that one file gives to all routes of another.
func mountsOf(files []*source) map[string]string {
	mounts := map[string]string{}
	for _, s := range files {
		switch s.lang {
		case python:
			for _, h := range s.all(included()) {
				prefix := submatch(prefixText(), h.group(2))
				module, _, _ := strings.Cut(h.group(1), ".")
				for _, other := range files {
					named := strings.TrimSuffix(path.Base(other.path), ".py") == module
					defines := other != s && regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(module)+`\s*=`).MatchString(other.text) && strings.Contains(s.text, module)
					if prefix != "" && (named || defines) {
						mounts[other.path] = prefix
					}
				}
			}
		case node:
			from := map[string]string{}
			for _, h := range s.all(nodeNames()) {
				from[h.group(1)] = h.group(2)
			}
			for _, h := range s.all(nodeUse()) {
				prefix := cmp.Or(h.group(1), submatch(prefixText(), h.group(4)))
				file := cmp.Or(h.group(2), from[h.group(3)])
				if prefix == "" || file == "" {
					continue
				}
				want := path.Join(path.Dir(s.path), file)
				for _, other := range files {
					stem := strings.TrimSuffix(other.path, path.Ext(other.path))
					if other.path == want || stem == want || stem == want+"/index" || stem == strings.TrimSuffix(want, path.Ext(want)) {
						mounts[other.path] = prefix
					}
				}
			}
		}
	}
	return mounts
}

func pythonRoutes(s *source) []route {
	var list []route
	prefixes := map[string]string{}
	for _, h := range s.all(prefixed()) {
		if m := prefixText().FindStringSubmatch(h.group(2)); m != nil {
			prefixes[h.group(1)] = m[1]
		}
	}
	for _, h := range s.all(decorated()) {
		r := h.route(h.group(2), join(prefixes[h.group(1)], h.group(3)), endOfBlock(s, h.end))
		if h.group(2) == "route" {
			r.method = "GET"
			if strings.Contains(h.group(4), "POST") {
				r.method = "POST"
			}
		}
		list = append(list, r)
	}
	for _, h := range s.all(doMethod()) {
		r := h.route(h.group(2), "/", endOfBlock(s, h.end))
		paths := span{s, h.end, r.to}.find(compared(), 20)
		for _, named := range paths {
			list = append(list, route{r.method, named.group(1), named.part(1).where(), r.span})
		}
		if len(paths) == 0 && r.method == "POST" {
			list = append(list, r)
		}
	}
	return list
}

// endOfBlock is where what begins with the def behind an offset ends: at the next def,
// class or decorator that is indented no deeper.
func endOfBlock(s *source, at int) int {
	line := s.line(at)
	depth := -1
	for n := line; n < len(s.starts) && n < line+120; n++ {
		text := s.lines(n, n)
		bare := strings.TrimLeft(text, " \t")
		indent := len(text) - len(bare)
		begins := strings.HasPrefix(bare, "def ") || strings.HasPrefix(bare, "async def ") || strings.HasPrefix(bare, "class ")
		switch {
		case strings.TrimSpace(bare) == "":
		case depth < 0 && begins:
			depth = indent
		case depth >= 0 && indent <= depth && bare[0] != ')' && n > line:
			return s.starts[n-1]
		}
	}
	return s.starts[min(len(s.starts)-1, line+120)]
}

// djangoRoutes are the paths of a urls.py whose views take POST, or tell of health.
func djangoRoutes(s *source, files []*source) []route {
	if !s.has("urlpatterns") {
		return nil
	}
	prefix := ""
	module := strings.ReplaceAll(strings.TrimSuffix(s.path, ".py"), "/", ".")
	for _, h := range find(files, djangoPath()) {
		if h.group(2) != "" && (h.group(3) == module || strings.HasSuffix(module, "."+h.group(3))) {
			prefix = h.group(1)
		}
	}
	var list []route
	for _, h := range s.all(djangoPath()) {
		view := h.group(4)
		if view == "" {
			continue
		}
		r := h.route("GET", join(prefix, h.group(1)), h.end)
		if strings.HasSuffix(h.group(1), "/") && !strings.HasSuffix(r.path, "/") {
			r.path += "/"
		}
		if defined, ok := definition(files, view); ok {
			r.span = defined
			body := r.s.around(r.from, 3, 0) + r.text()
			if containsAny(body, "POST", "def post(", "def create(") {
				r.method = "POST"
			}
		}
		list = append(list, r)
	}
	return list
}

func nodeRoutes(s *source) []route {
	var list []route
	foreign := []string{"axios", "http", "https", "client", "api", "got", "request", "supertest", "fetch", "superagent"}
	for _, h := range s.all(nodeRoute()) {
		if !slices.Contains(foreign, strings.ToLower(h.group(1))) {
			list = append(list, h.route(h.group(2), h.group(3), closing(s.text, h.at+strings.Index(h.group(0), "("))))
		}
	}
	for _, h := range s.all(nodeObject()) {
		list = append(list, h.route(h.group(1), h.group(2), closing(s.text, max(0, strings.LastIndex(s.text[:h.at], "{")))))
	}
	for _, h := range s.all(nodePlain()) {
		list = append(list, h.route(h.group(1)+h.group(4)+h.group(5), h.group(2)+h.group(3)+h.group(6), s.lineSpan(1, s.line(h.at)+60).to))
	}
	if !slices.ContainsFunc(list, func(r route) bool { return r.method == "POST" }) {
		list = append(list, bareRoutes(s)...)
	}
	if class := nestClass().FindStringSubmatch(s.text); class != nil {
		for _, h := range s.all(nestRoute()) {
			list = append(list, h.route(h.group(1), join(class[1], h.group(2)), behindBraces(s.text, h.end)))
		}
	}
	return list
}

func goRoutes(s *source, files []*source) []route {
	var list []route
	add := func(h hit, method, name, handler string) {
		r := h.route(method, name, min(len(s.text), h.end+4000))
		if _, rest, _ := strings.Cut(s.text[h.at:min(len(s.text), h.end+20)], ","); strings.HasPrefix(strings.TrimSpace(rest), "func(") {
			if open := strings.IndexByte(s.text[h.at:], '{'); open >= 0 {
				r.to = closing(s.text, h.at+open)
			}
		} else if defined, ok := definition(files, handler); ok {
			r.span = defined
		}
		if r.method == "" {
			r.method = "GET"
			if goPost().MatchString(r.text()) {
				r.method = "POST"
			}
		}
		list = append(list, r)
	}
	groups := map[string]string{}
	for _, h := range s.all(goGroup()) {
		groups[h.group(1)] = h.group(2)
	}
	nested := s.all(goNested())
	for _, h := range s.all(goPattern()) {
		method := h.group(1)
		if m := goMethods().FindStringSubmatch(h.group(4)); m != nil {
			method = m[1] + m[2]
		}
		add(h, method, h.group(2), h.group(3))
	}
	for _, h := range s.all(goRoute()) {
		name := h.group(3)
		if groups[h.group(1)] != "" {
			name = join(groups[h.group(1)], name)
		}
		for _, outer := range slices.Backward(nested) {
			if outer.at < h.at && h.at < outer.block().to {
				name = join(outer.group(1), name)
			}
		}
		add(h, h.group(2), name, h.group(4))
	}
	for _, h := range s.all(goPlain()) {
		add(h, h.group(1)+h.group(2), h.group(3), "")
	}
	return list
}

func javaRoutes(s *source) []route {
	var list []route
	prefix := submatch(aQuoted(), submatch(springClass(), s.text))
	add := func(h hit, method, name string) {
		list = append(list, h.route(method, join(prefix, name), behindBraces(s.text, h.end)))
	}
	for _, h := range s.all(springRoute()) {
		add(h, h.group(1), submatch(aQuoted(), h.group(2)))
	}
	for _, h := range s.all(springOther()) {
		add(h, h.group(2), submatch(aQuoted(), h.group(1)))
	}
	if s.has("@Path") {
		if m := jaxPath().FindStringSubmatch(s.text); m != nil {
			prefix = m[1]
		}
		for _, h := range s.all(jaxRoute()) {
			add(h, h.group(1), submatch(jaxPath(), h.group(0)))
		}
	}
	return list
}
