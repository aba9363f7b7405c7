package quorategrpc

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"quorate.example/quorate"
)

var statusOfCode = map[codes.Code]int{
	codes.Unauthenticated:  http.StatusUnauthorized,
	codes.PermissionDenied: http.StatusForbidden,
}

// DialOptions returns options for [grpc.NewClient] that add a token for the API to each call.
// If the API's URL has the scheme https, calls fail on a connection without TLS.
//
// After the challenge invalid_token, a unary call is sent once more with a new token.
// A stream fails, and the next one gets a new token.
func DialOptions(api quorate.API) []grpc.DialOption {
	c := client{api: api}
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(c.unary), grpc.WithChainStreamInterceptor(c.stream)}
}

type client struct {
	api quorate.API
}

func (c client) unary(
	ctx context.Context, method string, request, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	for attempt := 1; ; attempt++ {
		token, err := c.bearer(ctx)
		if err != nil {
			return err
		}

		var trailer metadata.MD
		withToken := append(slices.Clip(options), grpc.PerRPCCredentials(token), grpc.Trailer(&trailer))

		err = invoke(ctx, method, request, reply, conn, withToken...)
		isRejected := token.handleResult(ctx, err, trailer)
		if !isRejected || attempt == 2 {
			return err
		}
	}
}

func (c client) stream(
	ctx context.Context, description *grpc.StreamDesc, conn *grpc.ClientConn,
	method string, open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	token, err := c.bearer(ctx)
	if err != nil {
		return nil, err
	}

	withToken := append(slices.Clip(options), grpc.PerRPCCredentials(token))
	stream, err := open(ctx, description, conn, method, withToken...)
	if err != nil {
		return nil, err
	}
	return &clientStream{ClientStream: stream, token: token}, nil
}

func (c client) bearer(ctx context.Context) (*bearer, error) {
	token, err := c.api.TokenContext(ctx)
	if err == nil {
		return &bearer{api: c.api, token: token.AccessToken}, nil
	}

	failure, isTokenError := errors.AsType[*quorate.TokenError](err)
	switch {
	case !isTokenError:
		return nil, status.FromContextError(err).Err()
	case failure.Code == "unavailable":
		return nil, status.Error(codes.Unavailable, err.Error())
	default:
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
}

// bearer is the credential of one call.
type bearer struct {
	api   quorate.API
	token string
}

func (b *bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + b.token}, nil
}

func (b *bearer) RequireTransportSecurity() bool {
	return strings.HasPrefix(b.api.Origin(), "https:")
}

func (b *bearer) handleResult(ctx context.Context, err error, trailer metadata.MD) (isRejected bool) {
	return b.api.HandleChallenge(ctx, b.token, statusOfCode[status.Code(err)], trailer.Get("www-authenticate"))
}

type clientStream struct {
	grpc.ClientStream
	token *bearer
}

func (s *clientStream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	if err != nil {
		s.token.handleResult(s.Context(), err, s.Trailer())
	}
	return err
}
