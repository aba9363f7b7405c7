package quorate.spring.test;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.security.test.context.support.WithSecurityContext;

/** Runs a test as this caller. With {@link MockQuorate}, the test's requests have that caller too. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@WithSecurityContext(factory = MockCallerFactory.class)
public @interface WithMockCaller {
    String subject() default "test-user";

    String subjectType() default "user";

    String client() default "test-client";

    String[] scopes() default {};

    String[] groups() default {};

    /** Empty for a caller without an actor. */
    String actor() default "";

    String token() default "test-token";
}
