package quorate.spring.autoconfigure;

import java.util.List;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpHeaders;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.AuthenticationEntryPoint;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.util.Assert;
import quorate.spring.servlet.QuorateConfigurer;
import quorate.spring.servlet.QuorateFilter;

/** Makes sure that a security filter chain has the check. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
final class ServletConfiguration {
    @Bean
    SmartInitializingSingleton quorateRequiresTheCheck(List<SecurityFilterChain> chains) {
        boolean hasCheck = chains.stream()
                .flatMap(chain -> chain.getFilters().stream())
                .anyMatch(QuorateFilter.class::isInstance);

        return () -> Assert.state(
                hasCheck,
                "No SecurityFilterChain has Quorate's check. Add http.with(new QuorateConfigurer(), withDefaults()).");
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(SecurityFilterChain.class)
    static final class DefaultChain {
        /** The API's routes decide. There are no sessions, and so no need for protection from CSRF. */
        @Bean
        SecurityFilterChain quorateFilterChain(HttpSecurity http) {
            AuthenticationEntryPoint challenge = (request, response, failure) -> {
                response.setStatus(401);
                response.setHeader(HttpHeaders.WWW_AUTHENTICATE, "Bearer");
            };

            return http.with(new QuorateConfigurer(), Customizer.withDefaults())
                    .csrf(AbstractHttpConfigurer::disable)
                    .logout(AbstractHttpConfigurer::disable)
                    .requestCache(AbstractHttpConfigurer::disable)
                    .exceptionHandling(handling -> handling.authenticationEntryPoint(challenge))
                    .build();
        }

        /** Otherwise Spring Boot creates a user, and logs its password. */
        @Bean
        @ConditionalOnMissingBean
        UserDetailsService quorateNoUsers() {
            return new InMemoryUserDetailsManager();
        }
    }
}
