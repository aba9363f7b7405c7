package quorate.spring;

import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the check.
 *
 * @param api the name of the declared API
 * @param nodes the realm's URL at each node
 * @param origin the scheme, host and port that callers use; by default those of each request
 * @param probePaths exact paths and gRPC methods that skip the check
 * @param timeout the timeout of one attempt
 * @param recheck the interval between the checks of an open stream; 0 turns them off
 * @param sslBundle the SSL bundle with the CAs of the nodes
 */
@ConfigurationProperties("quorate")
public record QuorateProperties(
        String api,
        @DefaultValue List<String> nodes,
        String origin,
        @DefaultValue List<String> probePaths,
        @DefaultValue("2s") Duration timeout,
        @DefaultValue("10s") Duration recheck,
        String sslBundle) {}
