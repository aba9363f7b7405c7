package quorate.spring;

import jakarta.servlet.http.HttpServletRequest;
import java.util.List;
import java.util.concurrent.Callable;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.ModelAndView;

@RestController
class StockController {
    @RequestMapping("/read")
    @PreAuthorize("hasAuthority('SCOPE_read')")
    String read(@AuthenticationPrincipal Caller caller, HttpServletRequest request) {
        return request.getMethod() + " by " + caller.subject();
    }

    @GetMapping("/write")
    @PreAuthorize("hasAuthority('SCOPE_write') or hasAuthority('GROUP_admins')")
    void write() {}

    @GetMapping("/authentication")
    List<Object> authentication(Authentication authentication) {
        return List.of(authentication, authentication.toString());
    }

    @GetMapping("/token")
    String token(CallerAuthentication authentication) {
        return authentication.token();
    }

    @GetMapping("/forward")
    Callable<ModelAndView> forwardLater() {
        return () -> new ModelAndView("forward:/read");
    }
}
