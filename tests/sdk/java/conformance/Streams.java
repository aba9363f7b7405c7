package conformance;

import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Set;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

@RestController
final class Streams {
    @GetMapping("/items/events")
    SseEmitter events() throws IOException {
        var emitter = new SseEmitter();
        emitter.send(Set.of(new SseEmitter.DataWithMediaType("data: open\n\n", null)));
        return emitter;
    }

    @GetMapping("/items/download")
    void download(HttpServletResponse response) throws IOException, InterruptedException {
        response.setContentType("text/plain");
        response.getWriter().print("a");
        response.flushBuffer();

        Thread.sleep(500);
        response.getWriter().print("b");
    }
}
