// Package httpfile reads the .http and .rest files of JetBrains' HTTP Client and of VS Code's REST Client. It sends
// nothing and runs no script, and no host of a file is ever contacted.
package httpfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const (
	maxFileBytes = 1 << 20
	// maxRequests limits a file, because each write becomes a part of the manifest.
	maxRequests = 200
	// maxTextBytes limits a URL, a header and a body, because they become a part of the manifest.
	maxTextBytes = yamlfile.MaxFileBytes / 16
)

// HasExtension reports whether a file is named like those that [Read] takes.
func HasExtension(name string) bool {
	return slices.Contains([]string{".http", ".rest"}, strings.ToLower(path.Ext(name)))
}

// reader holds the state of one call of [Read].
type reader struct {
	folder   fs.FS
	dir      string
	hasLogin bool
	calls    []*call
	// environment has the variables of http-client.env.json.
	environment map[string]string
	definitions []definition
	// savedNames are the names that the rules have taken.
	savedNames                []string
	uuidCount, expansionCount int
	notes                     []string
}

// call is one request of the file.
type call struct {
	block
	request manifest.Request
	// address has no host if the file leaves that open. It is nil if the request cannot be read.
	address *url.URL
	// needs lists the calls whose answers supply values.
	needs   []*call
	isLogin bool
}

// Read reads the named file. All files that it refers to must be in the folder. The argument hasLogin says that the user's
// own setup may supply a token or a cookie. No error or note shows a value, which may be a secret.
func Read(folder fs.FS, name string, hasLogin bool) (har.Recording, error) {
	text, err := readText(folder, name)
	if err != nil {
		return har.Recording{}, err
	}
	r := &reader{folder: folder, dir: path.Dir(name), hasLogin: hasLogin}
	if r.split(text); len(r.calls) > maxRequests {
		return har.Recording{}, fmt.Errorf("the file has more than %d requests; keep those that lead to events", maxRequests)
	}
	r.readEnvironment()
	for _, c := range r.calls {
		if err := r.build(c); err != nil {
			r.leaveOut(c, err.Error())
		}
	}
	r.calls = slices.DeleteFunc(r.calls, func(c *call) bool { return c.address == nil })
	port := r.dropOtherServices()
	for _, c := range r.calls {
		r.replaceCredentials(c)
		r.replaceStaleIDs(c)
	}
	recording := r.arrange(port)
	if len(recording.Requests) == 0 {
		const text = "the file has no usable POST, PUT, PATCH or DELETE besides a login; add the request that places an order"
		return har.Recording{}, errors.New(strings.Join(append([]string{text}, r.notes...), "\n"))
	}
	return recording, nil
}

func readText(folder fs.FS, name string) (string, error) {
	if info, err := fs.Stat(folder, name); err != nil || !info.Mode().IsRegular() {
		return "", errors.New("the file is missing, or outside the service's folder")
	}
	file, err := folder.Open(name)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }() // it was only read
	raw, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(raw) > maxFileBytes {
		return "", fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	}
	if raw = yamlfile.ToUTF8(raw); slices.Contains(raw, 0) {
		return "", errors.New("the file is not text in UTF-8")
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(raw)), err
}

func (r *reader) note(format string, args ...any) {
	const maxNotes = 20
	if text := fmt.Sprintf(format, args...); len(r.notes) < maxNotes && !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

func (r *reader) leaveOut(c *call, why string) {
	r.note("The request in line %d is left out: %s.", c.line, why)
}

func (c *call) isWrite() bool {
	method, _, _ := strings.Cut(c.request.HTTP, " ")
	return !c.isLogin && request.IsWrite(method, c.request.Body)
}

func (c *call) isLocal() bool { return c.address.Host == "" || request.IsLocal(c.address) }

// port returns 0 unless the call names a port for plain HTTP on the user's machine.
func (c *call) port() int {
	port, err := strconv.ParseUint(c.address.Port(), 10, 16)
	if err != nil || !c.isLocal() || c.address.Scheme != "http" {
		return 0
	}
	return int(port)
}

// dropOtherServices takes the address with the most writes for the service's, and returns its port. A local address
// comes first. Calls to other local ports stay, because they may go to another process of the service.
func (r *reader) dropOtherServices() (port int) {
	var best *call
	bestScore, countByHost := 0, map[string]int{}
	for _, c := range r.calls {
		if !c.isWrite() {
			continue
		}
		countByHost[c.address.Host]++
		score := countByHost[c.address.Host]
		if c.isLocal() {
			score += maxRequests
		}
		if score > bestScore {
			best, bestScore = c, score
		}
	}
	if best == nil {
		return 0
	}
	r.calls = slices.DeleteFunc(r.calls, func(c *call) bool {
		isForeign := !c.isLocal() && c.address.Host != best.address.Host
		if isForeign {
			r.leaveOut(c, "it goes to another host than most writes")
		}
		return isForeign
	})
	return best.port()
}
