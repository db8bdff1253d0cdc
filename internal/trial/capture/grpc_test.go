package capture

import (
	"context"
	"fmt"
	"net"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// echo answers each message of a call, and refuses the text "taken".
func echo(_ any, stream grpc.ServerStream) error {
	var text wrapperspb.StringValue
	for stream.RecvMsg(&text) == nil {
		if text.Value == "taken" {
			return status.Error(codes.AlreadyExists, "it is taken")
		}
		if err := stream.SendMsg(&text); err != nil {
			return err
		}
	}
	return nil
}

func TestUnaryCallsAreRecordedAndStreamsPass(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server, p := grpc.NewServer(grpc.UnknownServiceHandler(echo)), listen(t)
	go func() { _ = server.Serve(listener) }()
	defer server.Stop()
	ctx, end := context.WithCancel(t.Context())
	defer end()
	p.Attach(ctx, fakeService{addr: listener.Addr().String(), end: end}, justSend)
	client, err := grpc.NewClient(fmt.Sprint("127.0.0.1:", p.Port), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()

	var answer wrapperspb.StringValue
	if err := client.Invoke(ctx, "/shop.Orders/Create", wrapperspb.String("new"), &answer); err != nil || answer.Value != "new" {
		t.Errorf("the answer is %q, and the error %v", answer.Value, err)
	}
	err = client.Invoke(ctx, "/shop.Orders/Create", wrapperspb.String("taken"), &answer)
	if s := status.Convert(err); s.Code() != codes.AlreadyExists || s.Message() != "it is taken" {
		t.Errorf("the refusal is %v", err)
	}
	stream, err := client.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/shop.Orders/Chat")
	if err != nil || stream.SendMsg(wrapperspb.String("hello")) != nil || stream.RecvMsg(&answer) != nil {
		t.Errorf("the stream has failed (%v)", err)
	}
	var got []string
	for _, x := range p.Exchanges() {
		got = append(got, fmt.Sprint(x.URI, " ", x.Status))
	}
	if want := "[/shop.Orders/Create 200 /shop.Orders/Create 409]"; fmt.Sprint(got) != want || answer.Value != "hello" {
		t.Errorf("recorded %v, want %s; the last answer is %q", got, want, answer.Value)
	}
}
