package quorate.spring.check;

/** The result of a check. */
public sealed interface Decision permits Permit, Denial {}
