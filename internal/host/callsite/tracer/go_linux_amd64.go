package tracer

import (
	"debug/buildinfo"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

const maxGoFrames = 200

// goClient is a function that leaves the writing of a message to another goroutine.
type goClient struct {
	destination brokers.Kind
	kind        callsite.Kind
	function    string
}

func goClients() []goClient {
	return []goClient{
		{brokers.NATS, callsite.Publish, "github.com/nats-io/nats.go/jetstream.(*jetStream).PublishMsg"},
		{brokers.NATS, callsite.Settle, "github.com/nats-io/nats.go/jetstream.(*jetStreamMsg).ackReply"},
		{brokers.NATS, callsite.Publish, "github.com/nats-io/nats%2ego.(*js).PublishMsg"},
		{brokers.NATS, callsite.Settle, "github.com/nats-io/nats%2ego.(*Msg).ackReply"},
		{brokers.Kafka, callsite.Publish, "github.com/twmb/franz-go/pkg/kgo.(*Client).produce"},
		{brokers.Kafka, callsite.Settle, "github.com/twmb/franz-go/pkg/kgo.(*Client).CommitOffsetsSync"},
		{brokers.Kafka, callsite.Publish, "github.com/segmentio/kafka-go.(*Writer).WriteMessages"},
		{brokers.Kafka, callsite.Settle, "github.com/segmentio/kafka-go.(*Reader).CommitMessages"},
		{brokers.Kafka, callsite.Publish, "github.com/IBM/sarama.(*syncProducer).SendMessage"},
		{brokers.HTTP, callsite.Publish, "net/http.(*Client).do"},
	}
}

// goProgram follows the frame pointers. Go prints its stacks only when it dies.
type goProgram struct {
	path, module string
	table        *goTable
	clients      []breakpoint
}

func openGo(pid int) program {
	executable := fmt.Sprintf("/proc/%d/exe", pid)
	info, err := buildinfo.ReadFile(executable)
	if err != nil || strings.HasPrefix(info.Path, "cmd/") { // the go command and its tools
		return nil
	}
	release, _, _ := strings.Cut(info.GoVersion, " ")
	language := version.Lang(release)
	if version.Compare(language, oldestGo) < 0 || version.Compare(language, newestGo) > 0 {
		return nil
	}
	p := &goProgram{module: info.Main.Path, table: openGoTable(executable, language)}
	if p.table == nil {
		return nil
	}
	p.path, _ = os.Readlink(executable)
	for _, c := range goClients() {
		if string(c.destination) != os.Getenv(callsite.DestinationEnvVar) {
			continue
		}
		if f := p.table.symbols.LookupFunc(c.function); f != nil {
			p.clients = append(p.clients, breakpoint{p.table.afterStackCheck(f), c.kind})
		}
	}
	return p
}

func (p *goProgram) breakpoints() []breakpoint { return p.clients }

// stack relies on where a thread stops: neither a system call nor a function's start has a frame of its own.
func (p *goProgram) stack(t *thread) (stack []callsite.Frame) {
	returnAddress, framePointer := t.word(t.registers.Rsp), t.registers.Rbp
	for range maxGoFrames {
		frames := p.table.framesAt(returnAddress - 1)
		if len(frames) == 0 {
			break
		}
		for _, f := range frames {
			// With -trimpath, a file's name begins with its module.
			if file, isOwn := strings.CutPrefix(f.File, p.module+"/"); isOwn && p.module != "" {
				f.File = file
			} else if !filepath.IsAbs(f.File) {
				continue
			}
			f.Compiled = p.path
			stack = append(stack, f)
		}
		returnAddress, framePointer = t.word(framePointer+wordSize), t.word(framePointer)
	}
	return stack
}
