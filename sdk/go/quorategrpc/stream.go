package quorategrpc

import (
	"context"
	"runtime/debug"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"quorate.example/quorate"
	"quorate.example/quorate/internal/check"
)

// serveWatched runs the handler in another goroutine: only the return of the interceptor interrupts a blocked RecvMsg.
func (g guard) serveWatched(stream grpc.ServerStream, permit *check.Permit, handle func(grpc.ServerStream) error) error {
	ctx, cancel := context.WithCancelCause(handlerContext(stream.Context(), permit))
	defer cancel(nil)

	var result error
	var panicValue any
	done := make(chan struct{})

	go func() {
		defer close(done)
		defer cancel(nil)
		defer func() {
			if panicValue = recover(); panicValue != nil {
				g.logger.Error("A stream's handler panicked.", "panic", panicValue, "stack", string(debug.Stack()))
			}
		}()

		result = handle(&watchedStream{ServerStream: stream, ctx: ctx})
	}()

	if denial := permit.Watch(ctx); denial != nil {
		cancel(quorate.ErrStreamEnded)
		return deny(ctx, denial)
	}

	<-done
	// An outer interceptor can recover only in this goroutine.
	if panicValue != nil {
		panic(panicValue)
	}
	return result
}

// watchedStream passes no message after a denial.
type watchedStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s *watchedStream) Context() context.Context {
	return s.ctx
}

func (s *watchedStream) SendMsg(message any) error {
	if err := s.ended(); err != nil {
		return err
	}
	return s.ServerStream.SendMsg(message)
}

func (s *watchedStream) RecvMsg(message any) error {
	if err := s.ServerStream.RecvMsg(message); err != nil {
		return err
	}
	return s.ended()
}

func (s *watchedStream) ended() error {
	if cause := context.Cause(s.ctx); cause == quorate.ErrStreamEnded {
		return status.Error(codes.Canceled, cause.Error())
	}
	return nil
}
