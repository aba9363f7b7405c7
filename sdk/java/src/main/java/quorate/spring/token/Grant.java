package quorate.spring.token;

import java.util.Optional;

/** What a token is requested for. With a subject token, it is an exchange. */
record Grant(String scope, Optional<String> subjectToken) {}
