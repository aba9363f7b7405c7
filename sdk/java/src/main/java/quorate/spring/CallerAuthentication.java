package quorate.spring;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.security.authentication.AbstractAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.Transient;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;

/** A caller with the authorities {@code SCOPE_name} and {@code GROUP_name}. It is never stored in a session. */
@Transient
public final class CallerAuthentication extends AbstractAuthenticationToken {
    private static final long serialVersionUID = 1;

    private final Caller caller;
    private final transient String token;

    public CallerAuthentication(Caller caller, String token) {
        super(authoritiesOf(caller));
        this.caller = caller;
        this.token = token;
        setAuthenticated(true);
    }

    public static Optional<CallerAuthentication> current() {
        Authentication current = SecurityContextHolder.getContext().getAuthentication();
        return current instanceof CallerAuthentication found ? Optional.of(found) : Optional.empty();
    }

    /** Returns the access token. This is not a getter, so JSON omits it. */
    public String token() {
        return token;
    }

    @Override
    public Caller getPrincipal() {
        return caller;
    }

    @Override
    public String getName() {
        return caller.subject();
    }

    @Override
    public Object getCredentials() {
        return null;
    }

    private static List<GrantedAuthority> authoritiesOf(Caller caller) {
        Stream<String> scopes = caller.scopes().stream().map("SCOPE_"::concat);
        Stream<String> groups = caller.groups().stream().map("GROUP_"::concat);
        return AuthorityUtils.createAuthorityList(Stream.concat(scopes, groups).toList());
    }
}
