package outer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// LinuxBuildName is the name of the Linux build, where it stands beside the command for another system.
const LinuxBuildName = "outboxtest-linux"

const (
	binDir, tempDir, cacheDir = "/.outboxtest/bin", "/.outboxtest/tmp", "/.outboxtest/cache"
	// cacheVolume takes the place of the user's cache folder, because a shared folder of a Mac cannot hold an image's files.
	cacheVolume = "outboxtest-cache"
)

// ownEnvPattern matches the variables that describe the user's machine, and would mislead a program in the container.
var ownEnvPattern = lazyregexp.New(`^(PATH|SHELL|TMPDIR|LANG|LANGUAGE|LC_\w+|LD_\w+|DYLD_\w+|XDG_\w+|DOCKER_\w+|CC|GOROOT|JAVA_HOME|VIRTUAL_ENV|PYTHONHOME)=`)

func describeContainer(ctx context.Context, o Options) (spec engine.AttachedSpec, c command, err error) {
	c = command{Args: o.Args, JoinsOutputs: isSameFile(o.Stdout, o.Stderr)}
	if c.Dir, err = os.Getwd(); err != nil {
		return spec, c, err
	}
	spec = engine.AttachedSpec{
		Name: "outer", Command: []string{path.Join(binDir, "outboxtest")}, Env: []string{roleEnvVar + "=" + string(bridgeRole)},
		MemoryDir: tempDir, VolumeByTarget: map[string]string{cacheDir: cacheVolume},
	}
	if spec.Files, err = linuxBuild(ctx); err != nil {
		return spec, c, err
	}
	if spec.Image, err = firstAvailable(ctx, o.Engine, o.Images); err != nil {
		return spec, c, err
	}
	traits, err := o.Engine.Traits(ctx)
	if err != nil {
		return spec, c, err
	}
	user := userFor(traits)
	spec.Rights, c.User = rightsFor(user, traits, restrictsUserNamespaces(traits, os.DirFS("/proc/sys/kernel")))
	spec.Owner, spec.OwnedDir = user, path.Join(cacheDir, strconv.Itoa(int(user.Uid)))
	spec.SharedFolders = sharedFolders(c.Dir, slices.Concat([]string{os.Getenv("GITHUB_STEP_SUMMARY")}, o.Args))
	c.SharedPaths = firstEntriesOf(spec.SharedFolders)
	c.Env = append(slices.DeleteFunc(os.Environ(), ownEnvPattern.MatchString),
		"PWD="+c.Dir, "TMPDIR="+tempDir, "XDG_CACHE_HOME="+spec.OwnedDir, terminalsEnvVar+"="+strings.Trim(fmt.Sprint(o.Terminals), "[]"))
	if o.IsImageChosen {
		c.Env = append(c.Env, chosenImageEnvVar+"="+spec.Image)
	}
	return spec, c, nil
}

func isSameFile(a, b *os.File) bool {
	first, err := a.Stat()
	second, otherErr := b.Stat()
	return err == nil && otherErr == nil && os.SameFile(first, second)
}

// linuxBuild returns the command and the clock's library, by their paths in the container.
func linuxBuild(ctx context.Context) (map[string]engine.File, error) {
	program, err := os.Executable()
	if err == nil {
		program, err = filepath.EvalSymlinks(program)
	}
	if err != nil {
		return nil, err
	}
	if runtime.GOOS != "linux" {
		program = filepath.Join(filepath.Dir(program), LinuxBuildName)
	}
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, fmt.Errorf("the container needs the Linux build of outboxtest (%w): copy all files of the release's archive, or run make install", err)
	}
	files := map[string]engine.File{path.Join(binDir, "outboxtest"): {Text: content, Mode: 0o755}}
	if library, err := clock.ReadLibrary(ctx); err == nil { // otherwise the report says why its clock is real
		files[path.Join(binDir, clock.ShippedName)] = engine.File{Text: library, Mode: 0o755}
	}
	return files, nil
}

func firstAvailable(ctx context.Context, e *engine.Engine, images []string) (_ string, failures error) {
	for _, image := range images {
		_, err := e.Inspect(ctx, image)
		if err == nil {
			return image, nil
		}
		failures = errors.Join(failures, err)
	}
	return "", failures
}

// userFor returns the user in the container whose files belong to this process's user.
func userFor(traits engine.Traits) syscall.Credential {
	if traits.IsRootless {
		return syscall.Credential{}
	}
	user := syscall.Credential{Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid())}
	groups, _ := os.Getgroups() // without them, the user still reaches their own files
	for _, group := range groups {
		user.Groups = append(user.Groups, uint32(group))
	}
	return user
}

// restrictsUserNamespaces is true on Ubuntu 24.04 and later. There, a new user namespace is of use only to a process with CAP_SYS_ADMIN.
// The settings are those of this machine's kernel. They say nothing of an engine in a machine of its own, such as Colima's.
func restrictsUserNamespaces(traits engine.Traits, settings fs.FS) bool {
	read := func(name string) string {
		value, _ := fs.ReadFile(settings, name) // a Mac has none of them
		return strings.TrimSpace(string(value))
	}
	if read("osrelease") == traits.Kernel {
		return read("apparmor_restrict_unprivileged_userns") == "1"
	}
	version, isUbuntu := strings.CutPrefix(traits.System, "Ubuntu ")
	return traits.HasAppArmor && isUbuntu && version >= "24.04"
}

// rightsFor returns what the container needs to make namespaces. The user is nil unless the bridge starts as root, and has to start the
// command as that user. docs/start/security.md lists these rights.
func rightsFor(user syscall.Credential, traits engine.Traits, isRestricted bool) (_ engine.Rights, userOfCommand *syscall.Credential) {
	rights := engine.Rights{User: user, SecurityOptions: []string{"no-new-privileges", "seccomp=unconfined"}}
	if traits.HasAppArmor { // the engine's profile forbids every mount
		rights.SecurityOptions = append(rights.SecurityOptions, "apparmor=unconfined")
	}
	if traits.HasSELinux { // the other way would be to relabel the user's files
		rights.SecurityOptions = append(rights.SecurityOptions, "label=disable")
	}
	switch {
	case user.Uid == 0: // the servers and the images have users of their own
		rights.Capabilities = []string{"CHOWN", "DAC_OVERRIDE", "FOWNER", "KILL", "SETFCAP", "SETGID", "SETUID", "SYS_PTRACE"}
	case isRestricted: // an engine gives capabilities only to root
		rights.User, rights.Capabilities, userOfCommand = syscall.Credential{}, []string{"KILL", "SETGID", "SETUID"}, &user
	}
	if isRestricted {
		rights.Capabilities = append(rights.Capabilities, "SYS_ADMIN")
	}
	return rights, userOfCommand
}
