package quorate.spring.test;

import java.util.Map;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;
import quorate.spring.CallerAuthentication;
import quorate.spring.check.Check;
import quorate.spring.check.CheckRequest;
import quorate.spring.check.Decision;
import quorate.spring.check.Permit;

/** Permits every request as the caller of the running test, also on the threads of a real server. */
final class MockCheck implements Check {
    private volatile CallerAuthentication authentication;

    @Override
    public Decision decide(CheckRequest request) {
        return new Permit(authentication, Map.of());
    }

    /** It has no order, so it runs after the listener that applies {@link WithMockCaller}. */
    static final class Listener implements TestExecutionListener {
        @Override
        public void beforeTestMethod(TestContext test) {
            MockCheck check = test.getApplicationContext().getBean(MockCheck.class);
            check.authentication = CallerAuthentication.current().orElse(null);
        }
    }
}
