package quorate.spring.autoconfigure;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import quorate.spring.token.ClientProperties;
import quorate.spring.token.TokenSource;

/** Provides the token source of a service that calls others. */
@AutoConfiguration
@ConditionalOnProperty("quorate.client.id")
@EnableConfigurationProperties(ClientProperties.class)
public final class TokenSourceAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    TokenSource quorateTokenSource(ClientProperties client, ObjectProvider<SslBundles> bundles) {
        return new TokenSource(client, QuorateAutoConfiguration.sslContext(bundles, client.sslBundle()));
    }
}
