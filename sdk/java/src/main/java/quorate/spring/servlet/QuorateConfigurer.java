package quorate.spring.servlet;

import org.springframework.context.ApplicationContext;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.web.csrf.CsrfFilter;
import quorate.spring.check.Check;
import quorate.spring.check.Rechecks;

/** Adds the check to a security filter chain: {@code http.with(new QuorateConfigurer(), withDefaults())}. */
public final class QuorateConfigurer extends AbstractHttpConfigurer<QuorateConfigurer, HttpSecurity> {
    @Override
    public void init(HttpSecurity http) {
        @SuppressWarnings("unchecked")
        CsrfConfigurer<HttpSecurity> csrf = http.getConfigurer(CsrfConfigurer.class);

        // A browser does not attach an access token by itself.
        if (csrf != null) {
            csrf.ignoringRequestMatchers(QuorateFilter::hasCaller);
        }
    }

    @Override
    public void configure(HttpSecurity http) {
        ApplicationContext context = http.getSharedObject(ApplicationContext.class);
        Check check = context.getBean(Check.class);
        Rechecks rechecks = context.getBean(Rechecks.class);
        var filter = new QuorateFilter(check, rechecks, new Preflights(context), getSecurityContextHolderStrategy());

        // This is after the filter for CORS, and before all that authenticate or authorize.
        http.addFilterBefore(filter, CsrfFilter.class);
    }
}
