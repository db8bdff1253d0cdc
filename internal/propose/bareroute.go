package propose

import (
	"cmp"
	"strconv"
	"strings"
)

var (
	// withID is a path that names the order: /orders/:id.
	withID = lazily(`^((?:/[\w.~-]+)+)/:(\w+)$`)

	bareServer = lazily(`(?:^|[^.\w]|\bhttps?\.)createServer\(`)
	bareMethod = lazily(`\.method\s*[!=]==?\s*['"](POST|PUT)['"]`)
	barePath   = lazily(`(?:[!=]==?\s*|startsWith\(\s*)['"](/[\w./~-]+)['"]`)
	// pieceOfPath is o.id = req.url.split('/')[2].
	pieceOfPath = lazily(`\b(\w+)\s*=[^=\n;]*\b(?:url|pathname|path)\b[^\n;]*\.split\(\s*['"]/['"]\s*\)\s*\[\s*([2-6])\s*\]`)
)

// named is the field by which a path names the order, and the path above it.
func (r route) named() (above string, id []field) {
	if m := withID().FindStringSubmatch(r.path); m != nil {
		return m[1], []field{{m[2], r.where, "unknown", false, ""}}
	}
	return r.path, nil
}

// anyPath tells whether a server on node:http takes others just as well.
func (r route) anyPath() bool {
	above, _ := r.named()
	return r.s.lang == node && bareServer().MatchString(r.text()) && (above == "/" || !r.s.has(above))
}

// takes tells whether a request that was given is for the route.
func (r route) takes(method, place string) bool {
	above, id := r.named()
	piece, below := strings.CutPrefix(place, above+"/")
	return r.method == method && (r.path == place || len(id) > 0 && below && !strings.Contains(piece, "/"))
}

// bareRoutes is what a server on node:http takes that reads JSON, and tells requests apart by
// less than a method and a path in one line, or not at all.
func bareRoutes(s *source) []route {
	var list []route
	const most = 3 // of one file
	for _, h := range s.whole().find(bareServer(), most) {
		text := h.block().text()
		if !strings.Contains(text, "JSON.parse(") {
			continue
		}
		r := h.route("POST", "/", h.block().to)
		for _, m := range barePath().FindAllStringSubmatch(text, 20) {
			if !healthPath().MatchString(m[1]) {
				r.path = m[1]
				break
			}
		}
		if m := pieceOfPath().FindStringSubmatch(text); m != nil {
			r.method = "PUT"
			if r.path == "/" && m[2] == "2" {
				r.path = "/orders" // any word will do
			}
			if r.path = strings.TrimSuffix(r.path, "/"); strconv.Itoa(strings.Count(r.path, "/")+1) != m[2] {
				continue
			}
			r.path += "/:" + m[1]
		} else if len(r.path) > 1 && strings.HasSuffix(r.path, "/") {
			r.method, r.path = "PUT", r.path+":id" // what is behind it is taken in another way
		}
		r.method = cmp.Or(submatch(bareMethod(), text), r.method)
		list = append(list, r)
	}
	return list
}
