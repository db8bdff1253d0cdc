package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	embeddedpostgres "github.com/fergusstrange/embedded-postgres"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
)

// embeddedVersion is the version that is downloaded if no PostgreSQL is installed.
const embeddedVersion = embeddedpostgres.V17

// rootUserCacheDir is the cache folder for the binaries if the harness runs as root and XDG_CACHE_HOME is not set.
// The server's unprivileged user cannot enter root's own cache folder.
const rootUserCacheDir = "/var/cache"

// ensureDownloadedBinaries downloads and unpacks PostgreSQL into the user's cache folder, unless it is there already.
func ensureDownloadedBinaries(ctx context.Context, scratch string) (binaries, error) {
	cache, err := usercache.PathIn(rootUserCacheDir, "postgres"), error(nil)
	if os.Geteuid() != 0 || os.Getenv("XDG_CACHE_HOME") != "" {
		if cache, err = usercache.Path("postgres"); err != nil {
			return binaries{}, err
		}
	}
	unpacked := filepath.Join(cache, string(embeddedVersion))
	bin := filepath.Join(unpacked, "bin")
	if _, err := os.Stat(filepath.Join(bin, "initdb")); err == nil {
		return binariesIn(ctx, bin)
	}
	downloaded := make(chan error, 1)
	// The library's download takes no context. If the context ends, this goroutine is left to finish the download
	// alone.
	go func() { downloaded <- download(cache, unpacked, scratch) }()
	select {
	case err = <-downloaded:
	case <-ctx.Done():
		return binaries{}, fmt.Errorf("download PostgreSQL %s: %w", embeddedVersion, ctx.Err())
	}
	if err != nil {
		return binaries{}, fmt.Errorf("download PostgreSQL %s: %w", embeddedVersion, err)
	}
	return binariesIn(ctx, bin)
}

// download uses the embedded-postgres library to download and unpack PostgreSQL. The library has no function that
// only downloads. Its Start function also creates a cluster and starts it, as the current user and with the
// library's own settings. To prevent that, download passes a data folder that cannot be created, so that Start
// fails after unpacking.
func download(cache, unpacked, scratch string) error {
	ports, err := proc.FreePorts(1)
	if err != nil {
		return err
	}
	file := filepath.Join(scratch, "no-folder")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return fmt.Errorf("write a file: %w", err)
	}
	config := embeddedpostgres.DefaultConfig().Version(embeddedVersion).Port(uint32(ports[0])).
		CachePath(cache).BinariesPath(unpacked).RuntimePath(filepath.Join(scratch, "embedded")).
		DataPath(filepath.Join(file, "data")).Logger(io.Discard)
	library := embeddedpostgres.NewDatabase(config)
	startErr := library.Start()
	// The library's HTTP client would keep its connection open.
	http.DefaultClient.CloseIdleConnections()
	removeDownloaderLogs()
	// Keep the library's log file open until here. If the garbage collector closed that file earlier,
	// removeDownloaderLogs would not find it.
	runtime.KeepAlive(library)
	if _, err := os.Stat(filepath.Join(unpacked, "bin", "initdb")); err != nil {
		return errors.Join(startErr, os.RemoveAll(unpacked))
	}
	return nil
}

// removeDownloaderLogs removes the log files that the library leaves open in the temporary folder. It finds them
// through /proc, so it does nothing on other systems.
func removeDownloaderLogs() {
	const open = "/proc/self/fd"
	held, err := os.ReadDir(open)
	if err != nil {
		return
	}
	for _, fd := range held {
		path, err := os.Readlink(filepath.Join(open, fd.Name()))
		if err == nil && strings.HasPrefix(path, filepath.Join(os.TempDir(), "embedded_postgres_log")) {
			_ = os.Remove(path) // another job may have removed it already
		}
	}
}
