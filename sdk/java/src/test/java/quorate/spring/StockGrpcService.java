package quorate.spring;

import com.google.protobuf.StringValue;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CountDownLatch;

final class StockGrpcService implements BindableService {
    static final MethodDescriptor<StringValue, StringValue> READ = method("Read", MethodType.UNARY);
    static final MethodDescriptor<StringValue, StringValue> WRITE = method("Write", MethodType.UNARY);
    static final MethodDescriptor<StringValue, StringValue> WATCH = method("Watch", MethodType.SERVER_STREAMING);

    final CountDownLatch cancelled = new CountDownLatch(1);
    private final StockController guarded;

    StockGrpcService(StockController guarded) {
        this.guarded = guarded;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerServiceDefinition.builder("shop.Stock")
                .addMethod(READ, ServerCalls.asyncUnaryCall(this::read))
                .addMethod(WRITE, ServerCalls.asyncUnaryCall(this::write))
                .addMethod(WATCH, ServerCalls.asyncServerStreamingCall(this::watch))
                .build();
    }

    private void read(StringValue request, StreamObserver<StringValue> responses) {
        responses.onNext(StringValue.of(Caller.current().map(Caller::subject).orElse("nobody")));
        responses.onCompleted();
    }

    private void write(StringValue request, StreamObserver<StringValue> responses) {
        guarded.write();
        read(request, responses);
    }

    private void watch(StringValue request, StreamObserver<StringValue> responses) {
        ((ServerCallStreamObserver<StringValue>) responses).setOnCancelHandler(cancelled::countDown);
        responses.onNext(request);
    }

    private static MethodDescriptor<StringValue, StringValue> method(String name, MethodType type) {
        var marshaller = ProtoUtils.marshaller(StringValue.getDefaultInstance());

        return MethodDescriptor.newBuilder(marshaller, marshaller)
                .setFullMethodName("shop.Stock/" + name)
                .setType(type)
                .build();
    }
}
