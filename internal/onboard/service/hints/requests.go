package hints

import (
	"cmp"
	"strings"
)

// findRequestSources lists the files that describe requests, and what may load the rows that those requests need.
func (r *reader) findRequestSources() {
	r.APIDocuments, r.RequestFiles = r.files(`(?i)(openapi|swagger|(^|/)api)[^/]*(/[^/]*)?\.(json|ya?ml)$`), r.files(`\.(http|rest)$`)
	var seeds []string
	if script := r.compiled(`"((?:\w+:)?seed(?::run|:db|:dev)?)"\s*:`).FindStringSubmatch(r.text("package.json")); script != nil {
		seeds = append(seeds, "npm run "+script[1])
	}
	for _, file := range r.files(`^(\w+/)*seed\w*\.py$`) {
		if r.exists(".venv/bin/python") && strings.Contains(r.text(file), "__main__") {
			seeds = append(seeds, ".venv/bin/python -m "+strings.ReplaceAll(strings.TrimSuffix(file, ".py"), "/", "."))
		}
	}
	r.Seed = cmp.Or(append(seeds, r.files(`^([\w-]+/)*seed[\w-]*\.sql$`)...)...)
}
