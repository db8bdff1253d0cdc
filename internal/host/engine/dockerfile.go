package engine

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/command"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// buildRequest is a request to build an image. The request sends a modified Dockerfile to the engine instead of
// the original one.
type buildRequest struct {
	*testcontainers.ContainerRequest
	dockerfileText string // the replacement Dockerfile
	stage          string
}

// BuildOptions returns the request's options, with the replacement Dockerfile in the build context.
func (b buildRequest) BuildOptions() (client.ImageBuildOptions, error) {
	o, err := b.ContainerRequest.BuildOptions()
	if err == nil {
		o.Target = b.stage
		o.Context = replaceInTar(o.Context, filepath.ToSlash(o.Dockerfile), b.dockerfileText)
	}
	return o, err
}

// replaceInTar returns a copy of a tar archive in which the content of one file is replaced by text. The original
// archive is closed when it has been read, or when the copy is closed.
func replaceInTar(archive io.Reader, name, text string) io.ReadCloser {
	from, to := io.Pipe()
	go func() {
		err := copyTarReplacing(tar.NewWriter(to), tar.NewReader(archive), path.Clean(name), text)
		if c, ok := archive.(io.Closer); ok {
			err = errors.Join(err, c.Close())
		}
		_ = to.CloseWithError(err) // CloseWithError never fails
	}()
	return from
}

func copyTarReplacing(to *tar.Writer, from *tar.Reader, name, text string) error {
	for {
		entry, err := from.Next()
		if errors.Is(err, io.EOF) {
			return to.Close()
		}
		if err != nil {
			return err
		}
		var content io.Reader = from
		if path.Clean(entry.Name) == name {
			// The original Dockerfile may have been a link, so the entry is changed to a regular file.
			entry.Typeflag, entry.Linkname, entry.Size = tar.TypeReg, "", int64(len(text))
			content = strings.NewReader(text)
		}
		if err := to.WriteHeader(entry); err != nil {
			return err
		}
		if _, err := io.Copy(to, content); err != nil {
			return err
		}
	}
}

// addLabelsToDockerfile adds a LABEL instruction after each FROM, so that all later layers inherit the labels. Labels in the
// build options would apply only to the last layer, and the cleanup could not find the earlier layers.
func addLabelsToDockerfile(dockerfile string, labels map[string]string) string {
	label := "LABEL"
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		label += fmt.Sprintf(" %q=%q", name, labels[name])
	}
	parsed, err := parser.Parse(strings.NewReader(dockerfile))
	if err != nil { // the engine will say what is wrong
		return dockerfile
	}
	lines := strings.Split(dockerfile, "\n")
	for _, instruction := range slices.Backward(parsed.AST.Children) {
		if strings.EqualFold(instruction.Value, command.From) {
			lines = slices.Insert(lines, instruction.EndLine, label)
		}
	}
	return strings.Join(lines, "\n")
}
