package quorategrpc_test

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"quorate.example/quorate"
	"quorate.example/quorate/quorategrpc"
)

const challenge = `Bearer error="invalid_token"`

// fixture has a mock node and a protected server. Health has the unary methods, and any other name is a stream.
type fixture struct {
	t       *testing.T
	node    *httptest.Server
	address string

	// The node issues the tokens 1, 2, 3 and so on, each followed by the subject token.
	issued atomic.Int32
	// The status of checks; 0 means 200.
	status atomic.Int32
	// Whether permits may be reused.
	offersReuse atomic.Bool
	// Whether the token 1 is revoked.
	isRevoked atomic.Bool
	lastCheck atomic.Pointer[http.Request]

	// The context of each handler that has run, and the error that has ended each stream's handler.
	handled chan context.Context
	ended   chan error
}

func start(t *testing.T, probes ...string) *fixture {
	f := &fixture{t: t, handled: make(chan context.Context, 10), ended: make(chan error, 10)}

	endpoints := http.NewServeMux()
	endpoints.HandleFunc("/access_token", f.issue)
	endpoints.HandleFunc("/apis/stock/forward-auth", f.check)
	f.node = httptest.NewServer(endpoints)
	t.Cleanup(f.node.Close)

	options := quorate.Must(quorategrpc.Protect(quorate.Config{
		API:        "stock",
		Nodes:      []string{f.node.URL},
		ProbePaths: probes,
		Timeout:    30 * time.Second,
		Recheck:    time.Millisecond,
	}))
	server := grpc.NewServer(append(options,
		grpc.StreamInterceptor(recoverOutermost),
		grpc.ChainUnaryInterceptor(f.record),
		grpc.UnknownServiceHandler(f.echo),
	)...)
	healthpb.RegisterHealthServer(server, health.NewServer())

	listener := quorate.Must(net.Listen("tcp", "127.0.0.1:0"))
	f.address = listener.Addr().String()
	go server.Serve(listener)
	t.Cleanup(server.Stop)
	return f
}

func (f *fixture) issue(w http.ResponseWriter, r *http.Request) {
	fmt.Fprintf(w, `{"access_token": "%d%s", "expires_in": 3600}`, f.issued.Add(1), r.FormValue("subject_token"))
}

func (f *fixture) check(w http.ResponseWriter, r *http.Request) {
	f.lastCheck.Store(r)

	code := cmp.Or(int(f.status.Load()), http.StatusOK)
	if f.isRevoked.Load() && r.Header.Get("Authorization") == "Bearer 1" {
		code = http.StatusUnauthorized
	}

	if f.offersReuse.Load() {
		w.Header().Set("X-Quorate-Reuse", "500")
	}

	w.Header().Set("X-Auth-Api", "stock")
	w.Header().Set("X-Auth-Subject", "ada")
	w.Header().Set("WWW-Authenticate", challenge)
	w.WriteHeader(code)
}

func (f *fixture) record(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	f.handled <- ctx
	return next(ctx, request)
}

// echo returns one message, and waits for another without looking at its context.
func (f *fixture) echo(_ any, stream grpc.ServerStream) error {
	f.handled <- stream.Context()

	switch method, _ := grpc.MethodFromServerStream(stream); method {
	case "/stock.Stock/Panic":
		panic("broken")
	case "/stock.Stock/WrongPin":
		return status.Error(codes.Unauthenticated, "wrong PIN")
	}

	var message healthpb.HealthCheckRequest
	stream.RecvMsg(&message)
	stream.SendMsg(&message)
	f.ended <- stream.RecvMsg(&message)
	return nil
}

func recoverOutermost(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) (err error) {
	defer func() {
		if recover() == "broken" {
			err = status.Error(codes.Internal, "recovered")
		}
	}()
	return next(server, stream)
}

func (f *fixture) api(scheme string) quorate.API {
	credentials := quorate.Credentials{Issuer: f.node.URL, ClientID: "orders", Secret: "secret"}
	source := quorate.Must(quorate.NewTokenSource(credentials))
	return quorate.Must(source.API("stock", scheme+"://"+f.address))
}

func (f *fixture) connect(api quorate.API) *grpc.ClientConn {
	options := append(quorategrpc.DialOptions(api), grpc.WithTransportCredentials(insecure.NewCredentials()))
	conn := quorate.Must(grpc.NewClient(f.address, options...))

	f.t.Cleanup(func() { conn.Close() })
	return conn
}
