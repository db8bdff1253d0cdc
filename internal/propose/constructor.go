package propose

import "regexp"

// constructed are the rows that a program writes by calling a model's class with keywords, as
// SQLAlchemy and Django have it: Booking(room=body.room), Order.objects.create(ref=ref).
func constructed(files []*source, tables []table) []insert {
	var list []insert
	for _, t := range tables {
		if t.model == "" {
			continue
		}
		made := regexp.MustCompile(`(?:^|[^\w.]|\bmodels\.)` + t.model + `(?:\.objects\.(?:a?create|a?get_or_create))?\(`)
		for _, s := range only(files, python) {
			for _, h := range s.whole().find(made, mostHits) {
				x := insert{hit: h, table: t.name, given: map[string]string{}}
				for _, argument := range h.arguments() {
					if m := aKeyword().FindStringSubmatch(argument); m != nil {
						x.columns = append(x.columns, m[1])
						x.given[m[1]] = m[2]
					}
				}
				if len(x.columns) > 0 {
					list = append(list, x)
				}
			}
		}
	}
	return list
}
