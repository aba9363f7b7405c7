package quorate.spring.check;

/** Decides whether a request may reach its handler. */
public interface Check {
    Decision decide(CheckRequest request);
}
