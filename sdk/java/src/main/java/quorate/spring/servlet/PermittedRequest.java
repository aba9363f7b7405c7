package quorate.spring.servlet;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.web.filter.HiddenHttpMethodFilter;
import quorate.spring.check.CheckRequest;
import quorate.spring.check.Headers;
import quorate.spring.check.Permit;

/** The request that a handler gets: it has the headers that a gateway would pass. */
final class PermittedRequest extends HttpServletRequestWrapper {
    private final Map<String, String> replaced = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final ServletResponse response;

    PermittedRequest(HttpServletRequest request, ServletResponse response, CheckRequest checked, Permit permit) {
        super(request);
        this.response = response;

        replaced.putAll(permit.identity());
        if (!checked.subprotocols().isEmpty()) {
            replaced.put(Headers.SUBPROTOCOLS, String.join(", ", checked.subprotocols()));
        }
    }

    @Override
    public Enumeration<String> getHeaderNames() {
        List<String> names = Collections.list(super.getHeaderNames());
        names.removeIf(name -> !Headers.reachesHandlerUnchanged(name));
        names.addAll(replaced.keySet());
        return Collections.enumeration(names);
    }

    @Override
    public Enumeration<String> getHeaders(String name) {
        if (replaced.containsKey(name)) {
            return Collections.enumeration(List.of(replaced.get(name)));
        }

        return Headers.reachesHandlerUnchanged(name) ? super.getHeaders(name) : Collections.emptyEnumeration();
    }

    @Override
    public String getHeader(String name) {
        return Headers.reachesHandlerUnchanged(name) ? super.getHeader(name) : replaced.get(name);
    }

    @Override
    public int getIntHeader(String name) {
        String value = getHeader(name);
        return value == null ? -1 : Integer.parseInt(value);
    }

    /** A later filter must not change the method that was checked. */
    @Override
    public String getParameter(String name) {
        return HiddenHttpMethodFilter.DEFAULT_METHOD_PARAM.equals(name) ? null : super.getParameter(name);
    }

    /** The container's version would hand out the request with the caller's own headers. */
    @Override
    public AsyncContext startAsync() {
        return startAsync(this, response);
    }
}
