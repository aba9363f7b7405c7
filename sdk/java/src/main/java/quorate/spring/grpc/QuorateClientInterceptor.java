package quorate.spring.grpc;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.Executor;
import quorate.spring.token.ApiTokens;
import quorate.spring.token.TokenException;

/** Adds a token to each call of a stub or a channel. It discards a rejected token, but repeats no call. */
public final class QuorateClientInterceptor implements ClientInterceptor {
    private final ApiTokens tokens;

    public QuorateClientInterceptor(ApiTokens tokens) {
        this.tokens = tokens;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        var credentials = new Credentials(tokens.forAnyThread());
        ClientCall<Q, R> call = next.newCall(method, options.withCallCredentials(credentials));

        return new SimpleForwardingClientCall<>(call) {
            @Override
            public void start(Listener<R> listener, Metadata metadata) {
                super.start(credentials.reportingRejections(listener), metadata);
            }
        };
    }

    /** The token of one call. */
    private static final class Credentials extends CallCredentials {
        private final ApiTokens tokens;
        private volatile String sent;

        Credentials(ApiTokens tokens) {
            this.tokens = tokens;
        }

        @Override
        public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
            tokens.tokenAsync().whenComplete((token, failure) -> {
                if (failure != null) {
                    applier.fail(statusOf(failure.getCause()));
                    return;
                }

                sent = token;
                var metadata = new Metadata();
                metadata.put(GrpcMapping.key("authorization"), "Bearer " + token);
                applier.apply(metadata);
            });
        }

        <R> ClientCall.Listener<R> reportingRejections(ClientCall.Listener<R> listener) {
            return new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                    List<String> challenges = GrpcMapping.values(trailers, "www-authenticate");
                    if (status.getCode() == Status.Code.UNAUTHENTICATED) {
                        tokens.report(sent, 401, challenges);
                    } else if (status.getCode() == Status.Code.PERMISSION_DENIED) {
                        tokens.report(sent, 403, challenges);
                    }

                    super.onClose(status, trailers);
                }
            };
        }

        private static Status statusOf(Throwable cause) {
            boolean isRejected = cause instanceof TokenException error && !error.code().equals("unavailable");
            Status status = isRejected ? Status.UNAUTHENTICATED : Status.UNAVAILABLE;
            return status.withDescription(cause.getMessage()).withCause(cause);
        }
    }
}
