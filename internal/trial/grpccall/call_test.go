package grpccall

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

const protoFile, create = "testdata/shop/v1/orders.proto", "shop.v1.Orders/Create"

// startShop serves the method create, whose note says how it answers. The server has the given version of
// reflection, or none.
func startShop(t *testing.T, version string) (_ Request, calls *atomic.Int32) {
	t.Helper()
	files, err := compileProtoFile(t.Context(), protoFile)
	if err != nil {
		t.Fatal(err)
	}
	m, err := files.findMethod(create)
	if err != nil {
		t.Fatal(err)
	}
	server, calls := grpc.NewServer(), &atomic.Int32{}
	handle := func(_ any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		calls.Add(1)
		in, out := dynamicpb.NewMessage(m.Input()), dynamicpb.NewMessage(m.Output())
		if err := decode(in); err != nil {
			return nil, err
		}
		switch in.Get(m.Input().Fields().ByName("note")).String() {
		case "refuse":
			return nil, status.Error(codes.Unavailable, "the database is away")
		case "die":
			go server.Stop()
			<-ctx.Done()
		}
		if err := grpc.SetHeader(ctx, metadata.MD{"echo": metadata.ValueFromIncomingContext(ctx, "authorization")}); err != nil {
			return nil, err
		}
		return out, protojson.Unmarshal([]byte(`{"orderId": 7, "placedAt": "2020-01-01T00:00:00Z"}`), out)
	}
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "shop.v1.Orders", Methods: []grpc.MethodDesc{{MethodName: "Create", Handler: handle}}}, nil)
	if version != "" {
		registry, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(files))})
		if err != nil {
			t.Fatal(err)
		}
		service := grpc_reflection_v1.ServerReflection_ServiceDesc
		service.ServiceName = "grpc.reflection." + version + ".ServerReflection"
		server.RegisterService(&service, reflection.NewServerV1(reflection.ServerOptions{Services: server, DescriptorResolver: registry}))
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	addr := listener.Addr().String()
	return Request{Addr: addr, Method: create, Dial: func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "tcp", addr) }}, calls
}

func TestACallLearnsItsTypesInThreeWays(t *testing.T) {
	for version, file := range map[string]string{"v1": "", "v1alpha": "", "": protoFile} {
		r, _ := startShop(t, version)
		r.ProtoFile, r.JSON, r.Metadata = file, `{"item": {"product_id": 1}}`, map[string]string{"Authorization": "Bearer t"}
		var caller Caller
		for range 2 {
			got, err := caller.Call(t.Context(), r)
			if err != nil || got.Code != 0 || string(got.Body) != `{"orderId":"7","placedAt":"2020-01-01T00:00:00Z"}` || !slices.Equal(got.Metadata["echo"], []string{"Bearer t"}) {
				t.Errorf("reflection %q: code %d, %s, %v, %v", version, got.Code, got.Body, got.Metadata, err)
			}
		}
	}
}

// The library reports both a server's UNAVAILABLE and a broken connection with the same code.
func TestOnlyTheServersStatusIsAnAnswer(t *testing.T) {
	r, calls := startShop(t, "v1")
	r.JSON = `{"note": "refuse"}`
	if got, err := new(Caller).Call(t.Context(), r); err != nil || CodeName(got.Code) != "UNAVAILABLE" || string(got.Body) != "the database is away" {
		t.Errorf("a refusal gives code %d, %s, %v", got.Code, got.Body, err)
	}
	r.JSON = `{"note": "die"}`
	_, err := new(Caller).Call(t.Context(), r)
	if _, isNotSent := errors.AsType[*NotSentError](err); err == nil || isNotSent || calls.Load() != 2 {
		t.Errorf("a broken connection gives %#v after %d calls", err, calls.Load())
	}
}

func TestACallThatCannotBeSentSaysWhy(t *testing.T) {
	for _, c := range []struct{ version, method, file, json, want string }{
		{"v1", "shop.Orders/Create", "", "", "there is no such method; write one of these: shop.v1.Orders/Create, shop.v1.Orders/Watch"},
		{"v1", "shop.v1.Orders/Watch", "", "", "the method streams"},
		{"v1", create, "", `{"sku": 1}`, `unknown field "sku"; write JSON with these fields: note, item`},
		{"", create, "", "", "the app has no server reflection; set the request's proto"},
		{"", create, "testdata/shop/v1/item.proto", "", "no gRPC service is declared"},
		{"", create, "call.go", "", "its .proto file cannot be compiled: call.go:"},
	} {
		r, calls := startShop(t, c.version)
		r.Method, r.ProtoFile, r.JSON = c.method, c.file, c.json
		_, err := new(Caller).Call(t.Context(), r)
		if notSent, ok := errors.AsType[*NotSentError](err); !ok || !strings.Contains(notSent.Why+"; "+notSent.Fix, c.want) || calls.Load() != 0 {
			t.Errorf("got %#v, want %q", err, c.want)
		}
	}
}
