package quorate.spring.token;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;
import quorate.spring.http.Reply;
import quorate.spring.http.Settings;
import quorate.spring.http.Transport;

/** Requests tokens, and tries again while the issuer is unavailable. */
final class TokenEndpoint {
    private static final int MAX_ATTEMPTS = 6;
    private static final Duration FIRST_WAIT = Duration.ofMillis(250);

    record Token(String value, double lifetimeSeconds) {}

    private final ClientProperties client;
    private final URI url;
    private final Transport transport;

    TokenEndpoint(ClientProperties client, Transport transport) {
        Assert.hasText(client.id(), "Set quorate.client.id.");
        Assert.isTrue(
                StringUtils.hasLength(client.secret()) != StringUtils.hasLength(client.workloadTokenFile()),
                "Set either quorate.client.secret or quorate.client.workload-token-file.");

        this.client = client;
        this.url = URI.create(Settings.baseUrl("quorate.client.issuer", client.issuer()) + "/access_token");
        this.transport = transport;
    }

    Token request(Grant grant, long deadlineNanos) {
        try {
            return read(sendUntilDecided(grant, deadlineNanos));
        } catch (InterruptedException interruption) {
            Thread.currentThread().interrupt();
            throw noToken("interrupted");
        }
    }

    private Reply sendUntilDecided(Grant grant, long deadlineNanos) throws InterruptedException {
        String reason = "timeout";
        Duration wait = Duration.ZERO;

        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Duration timeout = Duration.ofNanos(deadlineNanos - System.nanoTime()).minus(wait);
            if (timeout.toMillis() <= 0) {
                break;
            }

            Thread.sleep(wait.toMillis());
            wait = FIRST_WAIT.multipliedBy(1L << attempt);

            try {
                Reply reply = transport.send(requestFor(grant), timeout);
                if (reply.status() != 429 && reply.status() < 500) {
                    return reply;
                }

                reason = "status " + reply.status();
                if (reply.header("retry-after").matches("\\d{1,15}")) {
                    wait = Duration.ofSeconds(Long.parseLong(reply.header("retry-after")));
                }
            } catch (IOException failure) {
                reason = failure.getClass().getSimpleName();
            }
        }

        throw noToken(reason);
    }

    private HttpRequest.Builder requestFor(Grant grant) {
        Map<String, String> form = new HashMap<>(Map.of("grant_type", "client_credentials", "scope", grant.scope()));
        grant.subjectToken().ifPresent(subjectToken -> {
            form.put("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange");
            form.put("subject_token", subjectToken);
            form.put("subject_token_type", "urn:ietf:params:oauth:token-type:access_token");
        });

        HttpRequest.Builder request = HttpRequest.newBuilder(url);
        if (StringUtils.hasLength(client.secret())) {
            String credentials = HttpHeaders.encodeBasicAuth(encode(client.id()), encode(client.secret()), null);
            request.header("authorization", "Basic " + credentials);
        } else {
            form.put("client_id", client.id());
            form.put("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
            form.put("client_assertion", workloadToken());
        }

        String body = form.entrySet().stream()
                .map(field -> field.getKey() + "=" + encode(field.getValue()))
                .collect(Collectors.joining("&"));
        request.header("content-type", "application/x-www-form-urlencoded");
        return request.POST(HttpRequest.BodyPublishers.ofString(body));
    }

    /** The platform replaces the file before its token expires, so it is read for each request. */
    private String workloadToken() {
        try {
            return Files.readString(Path.of(client.workloadTokenFile())).strip();
        } catch (IOException failure) {
            String reason = failure.getClass().getSimpleName();
            throw TokenException.unavailable(
                    "The workload token cannot be read (" + reason + "). Check quorate.client.workload-token-file.");
        }
    }

    private Token read(Reply reply) {
        Map<String, Object> body = parse(reply.body());

        if (reply.status() >= 400 && body.get("error") instanceof String code) {
            Object description = body.getOrDefault("error_description", "The token request was rejected.");
            throw new TokenException(code, String.valueOf(description));
        }

        // HTTP clients put an invalid header value into their exceptions.
        if (reply.status() == 200
                && body.get("access_token") instanceof String value
                && value.matches("[\\x21-\\x7e]+")
                && body.getOrDefault("expires_in", 0) instanceof Number lifetime) {
            return new Token(value, lifetime.doubleValue());
        }

        throw noToken("status " + reply.status());
    }

    /** Spring Boot chooses the application's own JSON library. Its exceptions may quote a token. */
    private static Map<String, Object> parse(String json) {
        try {
            return JsonParserFactory.getJsonParser().parseMap(json);
        } catch (JsonParseException malformed) {
            return Map.of();
        }
    }

    private TokenException noToken(String reason) {
        return TokenException.unavailable(url + " returned no token (" + reason + "). Check the URL, or try again.");
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8);
    }
}
