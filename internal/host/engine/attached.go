package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// AttachedSpec describes a container without a network, whose first process talks only through its standard input and output.
type AttachedSpec struct {
	Name, Image string
	// Command replaces the image's entrypoint.
	Command, Env []string
	Files        map[string]File
	// SharedFolders are folders of this machine, which have the same paths in the container.
	SharedFolders []string
	// VolumeByTarget has the names of volumes, which outlive the container.
	VolumeByTarget map[string]string
	// MemoryDir gets a file system in memory, from which programs may run.
	MemoryDir string
	// Owner gets a name in the container, and the folder OwnedDir.
	Owner    syscall.Credential
	OwnedDir string
	Rights   Rights
}

// Rights is what the first process of a container may do. It has only the listed capabilities.
type Rights struct {
	User                          syscall.Credential
	Capabilities, SecurityOptions []string
}

// Traits is what an engine does to confine its containers.
type Traits struct {
	IsRootless, HasAppArmor, HasSELinux bool
	// System and Kernel describe its machine, which may be a virtual one, as in "Ubuntu 24.04.1 LTS" and "6.8.0-50-generic".
	System, Kernel string
}

// Traits asks the engine.
func (e *Engine) Traits(ctx context.Context) (Traits, error) {
	result, err := e.client.Info(ctx, client.InfoOptions{})
	if err != nil {
		return Traits{}, fmt.Errorf("ask the container engine for its settings: %w", err)
	}
	has := func(name string) bool {
		return slices.ContainsFunc(result.Info.SecurityOptions, func(option string) bool { return strings.HasPrefix(option, "name="+name) })
	}
	return Traits{
		IsRootless: has("rootless"), HasAppArmor: has("apparmor"), HasSELinux: has("selinux"), System: result.Info.OperatingSystem, Kernel: result.Info.KernelVersion,
	}, nil
}

// Attachment reads the standard output of a container, and writes to its standard input. The engine removes the container when it exits.
type Attachment struct {
	io.Reader
	conn      client.HijackedResponse
	complaint bytes.Buffer
	ended     chan struct{} // closed when complaint is complete
}

func (a *Attachment) Write(p []byte) (int, error) { return a.conn.Conn.Write(p) }

// Close ends the container's input, which is also what happens if this process is killed.
func (a *Attachment) Close() error {
	a.conn.Close()
	return a.Reader.(*io.PipeReader).Close()
}

// Complaint returns the container's standard error. Call it after Close.
func (a *Attachment) Complaint() string {
	<-a.ended
	return strings.TrimSpace(a.complaint.String())
}

// StartAttached creates a container and starts it. Closing the engine removes it.
func (e *Engine) StartAttached(ctx context.Context, s AttachedSpec) (_ *Attachment, err error) {
	if s.Image, err = e.ensureImage(ctx, s.Image); err != nil {
		return nil, err
	}
	created, err := e.client.ContainerCreate(ctx, e.attachedOptions(s))
	if err != nil {
		return nil, fmt.Errorf("create a container of %s: %w", s.Image, err)
	}
	if err := e.furnish(ctx, created.ID, s); err != nil {
		return nil, fmt.Errorf("write the files of a container: %w", err)
	}
	attached, err := e.client.ContainerAttach(ctx, created.ID, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return nil, fmt.Errorf("attach to a container: %w", err)
	}
	output, w := io.Pipe()
	a := &Attachment{Reader: output, conn: attached.HijackedResponse, ended: make(chan struct{})}
	go func() {
		defer close(a.ended)
		_, err := stdcopy.StdCopy(w, &a.complaint, a.conn.Reader)
		w.CloseWithError(err)
	}()
	if _, err := e.client.ContainerStart(ctx, created.ID, client.ContainerStartOptions{}); err != nil {
		return nil, errors.Join(fmt.Errorf("start a container of %s: %w", s.Image, err), a.Close())
	}
	return a, nil
}

func (e *Engine) attachedOptions(s AttachedSpec) client.ContainerCreateOptions {
	host := &container.HostConfig{
		NetworkMode: "none", AutoRemove: true, CapDrop: []string{"ALL"}, CapAdd: s.Rights.Capabilities, SecurityOpt: s.Rights.SecurityOptions,
		Tmpfs:     map[string]string{s.MemoryDir: "exec,mode=1777"},
		LogConfig: container.LogConfig{Type: "none"}, // the output is no text, and may hold secrets
	}
	for _, group := range s.Rights.User.Groups {
		host.GroupAdd = append(host.GroupAdd, strconv.Itoa(int(group)))
	}
	for _, folder := range s.SharedFolders {
		source, err := filepath.EvalSymlinks(folder) // a Mac shares /private/tmp, and not /tmp
		if err != nil {
			source = folder
		}
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: source, Target: folder})
	}
	for target, name := range s.VolumeByTarget {
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Source: name, Target: target})
	}
	return client.ContainerCreateOptions{Name: e.uniqueName(s.Name), HostConfig: host, Config: &container.Config{
		Image: s.Image, Entrypoint: s.Command, Env: s.Env, WorkingDir: "/", User: fmt.Sprint(s.Rights.User.Uid, ":", s.Rights.User.Gid), Labels: e.resourceLabels(),
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true, StopSignal: "SIGTERM",
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
	}}
}

func (e *Engine) furnish(ctx context.Context, id string, s AttachedSpec) error {
	const passwd = "/etc/passwd"
	files := maps.Clone(s.Files)
	files[passwd] = File{Text: fmt.Appendf(e.readFile(ctx, id, passwd), "outboxtest:x:%d:%d::/tmp:/bin/sh\n", s.Owner.Uid, s.Owner.Gid), Mode: 0o644}
	folder := &tar.Header{Typeflag: tar.TypeDir, Name: strings.TrimPrefix(s.OwnedDir, "/"), Mode: 0o700, Uid: int(s.Owner.Uid), Gid: int(s.Owner.Gid)}
	return e.writeFiles(ctx, id, files, folder)
}

// readFile returns nil for a file that the container lacks.
func (e *Engine) readFile(ctx context.Context, id, path string) []byte {
	result, err := e.client.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: path})
	if err != nil {
		return nil
	}
	defer func() { _ = result.Content.Close() }()
	archive := tar.NewReader(result.Content)
	if _, err := archive.Next(); err != nil {
		return nil
	}
	content, _ := io.ReadAll(archive)
	return content
}
