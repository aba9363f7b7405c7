package quorate.spring.http;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** Sends requests to Quorate. They use no proxy and follow no redirect, because they carry credentials. */
public final class Transport {
    private final HttpClient client;

    /** If {@code tls} is null, the JVM's CAs are trusted. */
    public Transport(SSLContext tls) {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY);
        if (tls != null) {
            builder.sslContext(tls);
        }

        client = builder.build();
    }

    /** The JDK repeats a GET once if its connection is closed without a response. */
    public Reply send(HttpRequest.Builder builder, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        HttpRequest request = builder.timeout(timeout).build();

        try {
            return replyOf(client.send(request, head -> new BoundedBody(deadline)));
        } catch (IllegalArgumentException malformed) {
            // The JDK reports an invalid Content-Length in this way.
            throw new IOException("the response is malformed", malformed);
        }
    }

    private static Reply replyOf(HttpResponse<String> response) {
        Map<String, String> headers = new HashMap<>();
        for (var header : response.headers().map().entrySet()) {
            headers.put(header.getKey().toLowerCase(Locale.ROOT), String.join(", ", header.getValue()));
        }

        return new Reply(response.statusCode(), headers, response.body());
    }
}
