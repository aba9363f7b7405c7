package quorate.spring.test;

import java.util.List;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.test.context.support.WithSecurityContextFactory;
import quorate.spring.Caller;
import quorate.spring.CallerAuthentication;

final class MockCallerFactory implements WithSecurityContextFactory<WithMockCaller> {
    @Override
    public SecurityContext createSecurityContext(WithMockCaller mock) {
        var caller = new Caller(
                mock.subject(),
                mock.subjectType(),
                mock.client(),
                List.of(mock.scopes()),
                List.of(mock.groups()),
                mock.actor().isEmpty() ? null : mock.actor());

        return new SecurityContextImpl(new CallerAuthentication(caller, mock.token()));
    }
}
