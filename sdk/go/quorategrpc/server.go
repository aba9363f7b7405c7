// Package quorategrpc protects a gRPC server with the rules of its API in Quorate, and adds tokens to a client's calls.
package quorategrpc

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"regexp"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"quorate.example/quorate"
	"quorate.example/quorate/internal/check"
)

// A server and a node could read any other name differently, such as one without the leading slash.
var fullMethodName = regexp.MustCompile(`^/[\w.]+/\w+$`)

var codeOfStatus = map[int]codes.Code{
	http.StatusUnauthorized:       codes.Unauthenticated,
	http.StatusForbidden:          codes.PermissionDenied,
	http.StatusServiceUnavailable: codes.Unavailable,
}

// Protect returns options for [grpc.NewServer] that check each call as POST /package.Service/Method, and check open
// streams again. Pass them before interceptors that need [quorate.CallerFrom].
//
// A denial has the code Unauthenticated or PermissionDenied, and its challenge in the trailer www-authenticate.
// If no node decides, the code is Unavailable.
func Protect(config quorate.Config) ([]grpc.ServerOption, error) {
	checker, err := check.New(check.Config(config))
	if err != nil {
		return nil, err
	}

	g := guard{checker: checker, logger: cmp.Or(config.Logger, slog.Default())}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(g.unary), grpc.ChainStreamInterceptor(g.stream)}, nil
}

type guard struct {
	checker *check.Checker
	logger  *slog.Logger
}

func (g guard) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	permit, err := g.decide(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	return next(handlerContext(ctx, permit), request)
}

func (g guard) stream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	permit, err := g.decide(stream.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	return g.serveWatched(stream, permit, func(watched grpc.ServerStream) error { return next(server, watched) })
}

func (g guard) decide(ctx context.Context, method string) (*check.Permit, error) {
	if !fullMethodName.MatchString(method) {
		return nil, status.Error(codes.Unimplemented, "Send a method name of the form /package.Service/Method.")
	}

	permit, denial := g.checker.Decide(ctx, describe(ctx, method))
	if permit == nil {
		return nil, deny(ctx, denial)
	}
	return permit, nil
}

func describe(ctx context.Context, method string) check.Request {
	request := check.Request{Method: http.MethodPost, Target: method, Header: http.Header{}, IsGRPC: true}

	incoming, _ := metadata.FromIncomingContext(ctx)
	for name, values := range incoming {
		request.Header[http.CanonicalHeaderKey(name)] = values
	}
	request.Host = request.Header.Get(":authority")

	if sender, found := peer.FromContext(ctx); found && sender.Addr != nil {
		request.Peer = sender.Addr.String()
		_, request.IsTLS = sender.AuthInfo.(credentials.TLSInfo)
	}
	return request
}

func handlerContext(ctx context.Context, permit *check.Permit) context.Context {
	incoming := metadata.MD{}
	for name, values := range permit.Header {
		incoming.Set(name, values...)
	}

	ctx = metadata.NewIncomingContext(ctx, incoming)
	return check.WithIdentity(ctx, permit.Identity)
}

func deny(ctx context.Context, denial *check.Reply) error {
	trailer := metadata.MD{}
	for _, name := range []string{"www-authenticate", "dpop-nonce"} {
		trailer.Set(name, denial.Header.Values(name)...)
	}
	// This fails only if the call has already ended.
	grpc.SetTrailer(ctx, trailer)

	code := cmp.Or(codeOfStatus[denial.Status], codes.InvalidArgument)
	return status.Error(code, denial.Description())
}
