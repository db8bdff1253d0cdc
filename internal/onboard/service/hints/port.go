package hints

import (
	"strconv"
	"strings"
)

// UsualPort returns the port at which the owner reaches a web server that is started without one, or 0.
func UsualPort(command []string) int {
	switch p, line := (patterns{}), strings.Join(command, " "); {
	case p.matches(webServer+`|artisan serve`, line):
		return 8000
	case p.matches(`\bflask\b.* run\b`, line):
		return 5000
	case p.matches(`\b(rails s(erver)?|puma|next (dev|start))\b`, line):
		return 3000
	}
	return 0
}

// LocalPort returns the port of the first address of this machine among the words of a client's command, or 0.
func LocalPort(command []string) int {
	return portIn(command, `(?:^|[ ='"])(?:http://)?(?:localhost|127\.0\.0\.1):(\d+)`)
}

// ListeningPort returns the port that a server's command names, or 0.
func ListeningPort(command []string) int {
	return portIn(command, ` (?:--port[ =]|(?:-b|--bind)[ =]\S*:|runserver (?:\S*:)?)(\d+)(?: |$)`)
}

func portIn(command []string, pattern string) int {
	match := patterns{}.compiled(pattern).FindStringSubmatch(strings.Join(command, " "))
	if match == nil {
		return 0
	}
	port, err := strconv.ParseUint(match[1], 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}
