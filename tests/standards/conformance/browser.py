"""What the suite's browser does on Quorate's pages.

Where the suite wants a screenshot for a reviewer, a step checks the page's text and attaches the page instead.
"""

from .realm import PASSWORD, USER, Json

AUTHORIZE = "*/authorize*"
LOGIN = "*/UI/Login*"
END_SESSION = "*/connect/endSession*"
FAPI = "fapi2-security-profile-final-"
WAIT_SECONDS = 20

Command = list[str | int]


def step(name: str, url: str, *commands: Command, optional: bool = False) -> Json:
    return {"task": name, "match": url, "optional": optional, "commands": commands}


def visit(url: str, *steps: Json) -> Json:
    return {"match": url, "tasks": steps}


def attach(selector: str, text: str) -> Command:
    return ["wait", "css", selector, WAIT_SECONDS, text, "update-image-placeholder-optional"]


def decide(decision: str) -> Json:
    save: Command = ["click", "name", "save_consent", "optional"]
    return step("Consent", AUTHORIZE, save, ["click", "css", f"button[value={decision}]"], optional=True)


def error_page(url: str, error: str, *steps_before: Json) -> Json:
    return visit(url, *steps_before, step("Error page", url, attach("pre", error)))


def consent_page(selector: str, text: str) -> Json:
    return visit(AUTHORIZE, SIGN_IN, step("Consent page", AUTHORIZE, attach(selector, text)))


SUBMIT: Command = ["click", "css", "form button.main"]
CREDENTIALS: list[Command] = [
    ["text", "css", "input[type=text]", USER],
    ["text", "css", "input[type=password]", PASSWORD],
    SUBMIT,
]

SIGN_IN = step("Sign in", LOGIN, *CREDENTIALS, optional=True)
RETURN = step("Return to the client", "*/test/a/*/callback*", ["wait", "id", "submission_complete", WAIT_SECONDS])
ONCE = {"match-limit": 1}

ALLOW = visit(AUTHORIZE, SIGN_IN, decide("allow"), RETURN)
SIGN_IN_AGAIN = visit(AUTHORIZE, step("Sign in", LOGIN, attach("h1", "Sign in"), *CREDENTIALS), decide("allow"), RETURN)
SIGN_OUT = visit(END_SESSION, step("Return to the client", "*/test/a/*/post_logout_redirect*"))
SIGNED_OUT = step("Signed out", END_SESSION, attach("h1", "signed out"))
CONFIRM_SIGN_OUT = visit(END_SESSION, step("Confirm", END_SESSION, SUBMIT), SIGNED_OUT)
ASKED_TO_SIGN_OUT = visit(END_SESSION, step("Confirmation", END_SESSION, attach("h1", "Sign out")))

# The modules in which the browser does something else than ALLOW and SIGN_OUT. The first matching visit applies.
SPECIAL_VISITS = {
    "oidcc-prompt-login": [ALLOW | ONCE, SIGN_IN_AGAIN],
    "oidcc-max-age-1": [ALLOW | ONCE, SIGN_IN_AGAIN],
    "oidcc-ensure-registered-redirect-uri": [error_page(AUTHORIZE, "redirect_uri_mismatch")],
    "oidcc-response-type-missing": [error_page(AUTHORIZE, "Missing parameter, response_type")],
    "oidcc-ensure-redirect-uri-in-authorization-request": [error_page(AUTHORIZE, "redirect_uri")],
    "oidcc-redirect-uri-query-added": [error_page(AUTHORIZE, "redirect_uri_mismatch")],
    "oidcc-redirect-uri-query-mismatch": [error_page(AUTHORIZE, "redirect_uri_mismatch")],
    "oidcc-registration-logo-uri": [consent_page("h1", "first")],
    "oidcc-registration-policy-uri": [consent_page(".hint a", "Privacy")],
    "oidcc-registration-tos-uri": [consent_page(".hint a", "Terms")],
    "oidcc-rp-initiated-logout-bad-post-logout-redirect-uri": [error_page(END_SESSION, "redirect_uri_mismatch")],
    "oidcc-rp-initiated-logout-query-added-to-post-logout-redirect-uri": [
        error_page(END_SESSION, "redirect_uri_mismatch")
    ],
    "oidcc-rp-initiated-logout-no-id-token-hint": [error_page(END_SESSION, "redirect_uri_mismatch")],
    "oidcc-rp-initiated-logout-bad-id-token-hint": [ASKED_TO_SIGN_OUT],
    "oidcc-rp-initiated-logout-modified-id-token-hint": [ASKED_TO_SIGN_OUT],
    "oidcc-rp-initiated-logout-no-post-logout-redirect-uri": [visit(END_SESSION, SIGNED_OUT)],
    "oidcc-rp-initiated-logout-no-params": [CONFIRM_SIGN_OUT],
    "oidcc-rp-initiated-logout-only-state": [CONFIRM_SIGN_OUT],
    f"{FAPI}user-rejects-authentication": [visit(AUTHORIZE, SIGN_IN, decide("deny"), RETURN)],
    f"{FAPI}par-ensure-reused-request-uri-prior-to-auth-completion-succeeds": [
        visit(AUTHORIZE, step("Leave the login page", LOGIN)) | ONCE
    ],
    f"{FAPI}par-attempt-reuse-request_uri": [
        ALLOW | ONCE,
        error_page(AUTHORIZE, "invalid_request_uri", decide("allow")),
    ],
    f"{FAPI}par-attempt-to-use-expired-request_uri": [error_page(AUTHORIZE, "invalid_request_uri")],
    f"{FAPI}par-attempt-to-use-request_uri-for-different-client": [error_page(AUTHORIZE, "invalid_request_uri")],
}

CONFIGURATION = {
    "options": {"browsercontrol_css_enable": False},
    "browser": [ALLOW, SIGN_OUT],
    "override": {module: {"browser": [*visits, ALLOW]} for module, visits in SPECIAL_VISITS.items()},
}
