package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"google.golang.org/grpc/codes"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/grpccall"
)

// sendGRPC calls one gRPC method.
func (e exchange) sendGRPC(ctx context.Context, call manifest.Call) (Response, error) {
	protoFile := e.Proto
	if protoFile != "" && !filepath.IsAbs(protoFile) {
		protoFile = filepath.Join(e.app.manifestDir, protoFile)
	}
	response, err := e.app.grpc.Call(ctx, grpccall.Request{
		Addr: net.JoinHostPort("127.0.0.1", e.addresses.Port), Dial: e.dial, Method: e.GRPC, ProtoFile: protoFile, Metadata: call.Headers, JSON: call.Body,
	})
	if notSent, ok := errors.AsType[*grpccall.NotSentError](err); ok {
		err = &notSentError{notSent.Why, notSent.Fix}
	}
	return Response{response.Code, response.Metadata, response.Body}, err
}

func describeGRPCCode(code int) string {
	return fmt.Sprintf("gRPC code %d (%s)", code, grpccall.CodeName(code))
}

func isGRPCLoginCode(code int) bool {
	return codes.Code(code) == codes.Unauthenticated || codes.Code(code) == codes.PermissionDenied
}

func (e exchange) fixForGRPCCode(code int) string {
	switch codes.Code(code) {
	case codes.OK:
		return fixAccept
	case codes.Unauthenticated, codes.PermissionDenied:
		return e.fixForLogin()
	case codes.Unimplemented:
		return "the app does not serve this method on its port: correct the method, or the port on which the app serves gRPC"
	case codes.AlreadyExists:
		return fixConflict
	case codes.InvalidArgument, codes.NotFound, codes.FailedPrecondition, codes.OutOfRange:
		return fixRefusedContent
	}
	return e.fixForAppError()
}
