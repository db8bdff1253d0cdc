package service_test

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
)

func TestASetupRequestGoesToTheProcessWhosePortItNames(t *testing.T) {
	for isolates, want := range map[bool]string{
		true:  "[./b --port=8081] :0 consumers.b:8081 consumers.b:8081 services.port9000:0",
		false: "[./b --port={{.Port}}] :0 consumers.b:0 consumers.b:0 services.port9000:0",
	} {
		in := servicetest.Prepared(t, isolates, nil)
		for _, flag := range [][2]string{
			{"consumer", "a:./a --peer http://localhost:8081"}, {"consumer", "b:./b --port=8081"}, {"service", "9000=./login"},
			{"setup", "curl localhost:8080/a"}, {"setup", "curl localhost:8081/b"}, {"setup", "curl localhost:8081/c"}, {"setup", "curl localhost:9000/d"},
		} {
			if err := in.Set(service.Part(flag[0]), flag[1]); err != nil {
				t.Fatal(err)
			}
		}
		in.Prepare(isolates)
		got := fmt.Sprint(in.Draft.Manifest.Consumers["b"].Start)
		for _, step := range in.Draft.Manifest.Setup {
			got += fmt.Sprintf(" %s:%d", step.Role, step.Port)
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
