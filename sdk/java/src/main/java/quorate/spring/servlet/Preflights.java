package quorate.spring.servlet;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.web.ErrorResponse;
import org.springframework.web.cors.PreFlightRequestHandler;

/** A node permits a CORS preflight at any path, so it gets Spring MVC's CORS headers, but reaches no servlet. */
final class Preflights {
    private final ObjectProvider<PreFlightRequestHandler> handlers;

    Preflights(ApplicationContext context) {
        handlers = context.getBeanProvider(PreFlightRequestHandler.class);
    }

    void respond(HttpServletRequest request, HttpServletResponse response) throws ServletException {
        response.setStatus(HttpServletResponse.SC_NO_CONTENT);

        PreFlightRequestHandler handler = handlers.orderedStream().findFirst().orElse(null);
        if (handler == null) {
            return;
        }

        try {
            handler.handlePreFlight(request, response);
        } catch (Exception failure) {
            // A path or method without a mapping only gets no CORS headers.
            if (!(failure instanceof ErrorResponse)) {
                throw new ServletException(failure);
            }
        }
    }
}
