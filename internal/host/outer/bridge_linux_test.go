package outer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// The test's binary is the bridge, the stand-in and the inner command. No container is around them.
func TestMain(m *testing.M) {
	if Main(); IsInside() {
		if err := innerCommands()[os.Args[1]](); err != nil {
			fmt.Println(err)
		}
		os.Exit(3)
	}
	os.Exit(m.Run())
}

func innerCommands() map[string]func() error {
	return map[string]func() error{
		"talk": func() error {
			answer, err := io.ReadAll(os.Stdin)
			fmt.Println(string(answer), os.Getenv("GREETING"), IsTerminalOnHost(os.Stdin), IsTerminalOnHost(os.Stdout))
			fmt.Fprintln(os.Stderr, "progress")
			return err
		},
		"await Ctrl-C": func() error {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
			defer stop()
			fmt.Println("ready")
			<-ctx.Done()
			return errors.New("interrupted")
		},
		"crash":        func() error { return syscall.Kill(os.Getpid(), syscall.SIGKILL) },
		"fetch images": fetchImages,
		"record":       recordCommandOfHost,
	}
}

func fetchImages() error {
	for _, id := range []string{"whole", "broken"} {
		archive, _ := HostImages{}.Export(context.Background(), id)
		size, err := io.Copy(io.Discard, archive)
		fmt.Println(size, err)
	}
	image, err := HostImages{}.Inspect(context.Background(), "shop")
	fmt.Println(image.ID)
	return err
}

func recordCommandOfHost() error {
	listener, err := Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	_, taken := Listen("tcp4", listener.Addr().String())
	_, public := Listen("tcp4", "0.0.0.0:0")
	fmt.Println(errors.Is(taken, syscall.EADDRINUSE), public)
	server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, r.URL.Path, r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).IP)
	})}
	go func() { _ = server.Serve(listener) }()
	const script = `exec 3<>/dev/tcp/127.0.0.1/$PORT; printf 'GET /orders HTTP/1.0\r\n\r\n' >&3; tail -n 1 <&3; echo "${GREETING:-on the host}"; exit 7`
	port := fmt.Sprint("PORT=", listener.Addr().(*net.TCPAddr).Port)
	p, err := proc.Start(context.Background(), OnHost(proc.Spec{Argv: []string{"bash", "-c", script}, Env: append(os.Environ(), port)}))
	if err != nil {
		return err
	}
	<-p.Done()
	fmt.Println(p.Tail(), p.State().Code)
	return listener.Close()
}

type fakeImages struct{ engine.ImageSource }

func (fakeImages) Inspect(_ context.Context, name string) (engine.Image, error) {
	return engine.Image{ID: "id-of-" + name}, nil
}

func (fakeImages) Export(_ context.Context, id string) (io.ReadCloser, error) {
	r, w := io.Pipe()
	go func() {
		_, _ = w.Write(make([]byte, 5_000_000))
		w.CloseWithError(map[string]error{"broken": errors.New("the engine is gone")}[id])
	}()
	return r, nil
}

// runBehindBridge calls onLine for each line of the command's joined outputs.
func runBehindBridge(ctx context.Context, t *testing.T, c command, onLine func(string)) (status int, _ error) {
	bridge := exec.CommandContext(t.Context(), os.Args[0])
	bridge.Env = append(os.Environ(), roleEnvVar+"="+string(bridgeRole))
	input, _ := bridge.StdinPipe()
	output, _ := bridge.StdoutPipe()
	r, w, err := os.Pipe()
	if err := errors.Join(err, bridge.Start()); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(r); lines.Scan(); {
			onLine(lines.Text())
		}
	}()
	c.Env, c.JoinsOutputs = []string{"GREETING=hello", terminalsEnvVar + "=0 2"}, true
	status, err = runOver(ctx, stdio{output, input}, c, Options{Stdin: strings.NewReader("yes"), Stdout: w, Stderr: w}, &requestServer{images: fakeImages{}})
	if err := errors.Join(w.Close(), bridge.Wait()); err != nil {
		t.Errorf("the bridge has to end when the host hangs up: %v", err)
	}
	<-ended
	return status, errors.Join(err, r.Close())
}

func TestTheInnerCommandActsAsIfItRanOnTheHost(t *testing.T) {
	for name, want := range map[string]string{
		"talk":         "yes hello true false progress 3",
		"await Ctrl-C": "ready interrupted 3",
		"crash":        "137",
		"fetch images": "5000000 <nil> 5000000 the engine is gone id-of-shop 3",
		"record":       "true outboxtest listens only on loopback /orders 127.0.0.1 on the host 7 3",
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		var said []string
		status, err := runBehindBridge(ctx, t, command{Args: []string{name}}, func(line string) {
			if said = append(said, strings.Fields(line)...); line == "ready" {
				interrupt()
			}
		})
		if got := strings.Join(append(said, fmt.Sprint(status)), " "); got != want || err != nil {
			t.Errorf("%s: got %s (%v)\nwant %s", name, got, err, want)
		}
		interrupt()
	}
}

func TestAFolderThatTheEngineDoesNotShareIsNamed(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "compose.yaml")
	_, err := runBehindBridge(t.Context(), t, command{Args: []string{"talk"}, SharedPaths: []string{missing}}, func(line string) { t.Errorf("the command has said %s", line) })
	if !errors.As(err, new(StartError)) || !strings.Contains(err.Error(), missing) {
		t.Errorf("the error is %v", err)
	}
}
