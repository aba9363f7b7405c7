package quorate.spring.token;

/** No token could be obtained. The exception contains no credential. */
public final class TokenException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String code;

    TokenException(String code, String description) {
        super(code + ": " + description);
        this.code = code;
    }

    static TokenException unavailable(String description) {
        return new TokenException("unavailable", description);
    }

    /** Returns the OAuth error, {@code unavailable} if there was no decision, or {@code no_caller}. */
    public String code() {
        return code;
    }
}
