//! Section of the account page with the requests of applications that wait for an answer.

/// Request that waits.
pub struct WaitingRequest {
    /// Name in forms.
    pub id: String,
    /// Proof of its form.
    pub csrf: String,
    /// Name of the application.
    pub client: String,
    /// Whether the application chose its name itself, and has not been verified.
    pub is_unknown: bool,
    /// Text that the application shows, too.
    pub message: Option<String>,
    /// Descriptions of what it asks for.
    pub asks: Vec<String>,
    /// Time at which it expires.
    pub until: String,
    /// Address of the login that has to come before allowing it.
    pub login: Option<String>,
}
