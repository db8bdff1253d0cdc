package grpccall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	reflection "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/protofile"
)

// method describes a method, together with the types that its messages may embed.
type method struct {
	protoreflect.MethodDescriptor
	types *dynamicpb.Types
}

// fileSet holds the descriptions of .proto files by their names.
type fileSet map[string]*descriptorpb.FileDescriptorProto

// findMethod returns the request's method. The error is a [*NotSentError].
func (c *Caller) findMethod(ctx context.Context, conn *grpc.ClientConn, r Request) (m method, err error) {
	key := [2]string{r.ProtoFile, r.Method}
	if known, ok := c.methods.Load(key); ok {
		return known.(method), nil
	}
	var files fileSet
	if r.ProtoFile != "" {
		files, err = compileProtoFile(ctx, r.ProtoFile)
	} else {
		files, err = askServer(ctx, conn)
	}
	if err != nil {
		return method{}, err
	}
	if m, err = files.findMethod(r.Method); err == nil {
		c.methods.Store(key, m)
	}
	return m, err
}

func (s fileSet) findMethod(name string) (method, error) {
	// A server may not know the files that only declare options, and a call does not need them.
	files, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(&descriptorpb.FileDescriptorSet{File: slices.Collect(maps.Values(s))})
	if err != nil {
		return method{}, &NotSentError{"the description of its types is not valid: " + err.Error(), fixGiveProto}
	}
	byName := map[string]protoreflect.MethodDescriptor{}
	for file := range files.RangeFiles {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for k := range service.Methods().Len() {
				byName[string(service.FullName())+"/"+string(service.Methods().Get(k).Name())] = service.Methods().Get(k)
			}
		}
	}
	switch m := byName[name]; {
	case len(byName) == 0:
		return method{}, &NotSentError{"no gRPC service is declared", fixGiveProto}
	case m == nil:
		return method{}, &NotSentError{"there is no such method", "write one of these: " + listNames(slices.Sorted(maps.Keys(byName)))}
	case m.IsStreamingClient() || m.IsStreamingServer():
		return method{}, &NotSentError{"the method streams its messages", "name a unary method, or call this one by a command with run"}
	default:
		return method{m, dynamicpb.NewTypes(files)}, nil
	}
}

const fixGiveProto = "set the request's proto to the .proto file that declares the method"

func compileProtoFile(ctx context.Context, path string) (fileSet, error) {
	compiled, err := protofile.Compile(ctx, path)
	if err != nil {
		return nil, &NotSentError{"its .proto file cannot be compiled: " + err.Error(), protofile.ImportRule + "; or turn on server reflection and leave proto out"}
	}
	files := fileSet{}
	for _, file := range compiled {
		files[file.GetName()] = file
	}
	return files, nil
}

// askServer returns the files of all services that the server lists. The two versions of the reflection service
// have the same messages, and many servers have only the older one.
func askServer(ctx context.Context, conn *grpc.ClientConn) (files fileSet, err error) {
	for _, version := range []string{"v1", "v1alpha"} {
		if files, err = askReflectionService(ctx, conn, version); status.Code(err) != codes.Unimplemented {
			break
		}
	}
	switch s := status.Convert(err); s.Code() {
	case codes.OK:
		return files, nil
	case codes.Unimplemented:
		return nil, &NotSentError{"the app has no server reflection", fixGiveProto}
	case codes.Unavailable:
		return nil, &NotSentError{"asking for its types failed: " + s.Message(), "check that the app serves gRPC without TLS on its port"}
	default:
		return nil, &NotSentError{fmt.Sprintf("server reflection answered %s: %s", CodeName(int(s.Code())), s.Message()), fixGiveProto}
	}
}

func askReflectionService(ctx context.Context, conn *grpc.ClientConn, version string) (fileSet, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/grpc.reflection."+version+".ServerReflection/ServerReflectionInfo")
	if err != nil {
		return nil, err
	}
	files, wasAskedFor := fileSet{}, map[string]bool{}
	questions := []*reflection.ServerReflectionRequest{{MessageRequest: &reflection.ServerReflectionRequest_ListServices{ListServices: "*"}}}
	for ; len(questions) > 0; questions = questions[1:] {
		var answer reflection.ServerReflectionResponse
		if err := stream.SendMsg(questions[0]); err != nil && !errors.Is(err, io.EOF) { // after EOF, RecvMsg returns the status
			return nil, err
		}
		if err := stream.RecvMsg(&answer); err != nil {
			return nil, err
		}
		for _, service := range answer.GetListServicesResponse().GetService() {
			if !strings.HasPrefix(service.GetName(), "grpc.reflection.") {
				questions = append(questions, &reflection.ServerReflectionRequest{MessageRequest: &reflection.ServerReflectionRequest_FileContainingSymbol{FileContainingSymbol: service.GetName()}})
			}
		}
		imports, err := files.addEncoded(answer.GetFileDescriptorResponse().GetFileDescriptorProto())
		if err != nil {
			return nil, err
		}
		for _, name := range imports {
			if files[name] == nil && !wasAskedFor[name] {
				wasAskedFor[name] = true
				questions = append(questions, &reflection.ServerReflectionRequest{MessageRequest: &reflection.ServerReflectionRequest_FileByFilename{FileByFilename: name}})
			}
		}
	}
	return files, nil
}

// addEncoded adds the files of a server's answer, and returns the names of the files that they import.
func (s fileSet) addEncoded(encoded [][]byte) (imports []string, err error) {
	for _, data := range encoded {
		file := &descriptorpb.FileDescriptorProto{}
		if err := proto.Unmarshal(data, file); err != nil {
			return nil, err
		}
		s[file.GetName()], imports = file, append(imports, file.GetDependency()...)
	}
	return imports, nil
}

func fieldNames(message protoreflect.MessageDescriptor) string {
	var names []string
	for i := range message.Fields().Len() {
		names = append(names, message.Fields().Get(i).JSONName())
	}
	return cmp.Or(listNames(names), "none")
}

func listNames(names []string) string {
	const maxNames = 30
	return lists.JoinFirst(names, maxNames)
}
