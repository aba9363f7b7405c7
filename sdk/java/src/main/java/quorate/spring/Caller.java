package quorate.spring;

import java.io.Serializable;
import java.util.List;
import java.util.Optional;

/**
 * The identity that Quorate has verified for a request. It contains no credential.
 *
 * @param subject the user's ID, or the client's subject; a user and a client can have the same one
 * @param subjectType {@code user} or {@code client}
 * @param client the client that requested the token
 * @param scopes the token's scopes that are still granted
 * @param groups the user's current groups, if the API has {@code forwardGroups}
 * @param actor the actor of an exchanged token, or null
 */
public record Caller(
        String subject, String subjectType, String client, List<String> scopes, List<String> groups, String actor)
        implements Serializable {

    public Caller {
        scopes = List.copyOf(scopes);
        groups = List.copyOf(groups);
    }

    /** Returns the caller of the request that this thread handles, if it has a valid token. */
    public static Optional<Caller> current() {
        return CallerAuthentication.current().map(CallerAuthentication::getPrincipal);
    }
}
