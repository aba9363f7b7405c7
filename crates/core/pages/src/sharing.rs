//! Sections of the account page about shared resources.

/// Content of the sections. Empty ones are not shown.
#[derive(Default)]
pub struct SharingSections {
    /// Open requests for the user's resources.
    pub requests: Vec<RequestRow>,
    /// Resources on this page.
    pub resources: Vec<ResourceCard>,
    /// Address of the previous page.
    pub previous: Option<String>,
    /// Address of the next page.
    pub next: Option<String>,
}

/// A request for access.
pub struct RequestRow {
    /// Its id.
    pub id: String,
    /// Id of the resource.
    pub resource_id: String,
    /// Name of the resource.
    pub resource: String,
    /// User who asks.
    pub party: String,
    /// Wanted scopes.
    pub scopes: Vec<String>,
    /// Time of the request.
    pub when: String,
}

/// A resource that the user owns or was given.
pub struct ResourceCard {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Name of the resource server.
    pub server: String,
    /// Owner and the user's scopes, if it belongs to somebody else.
    pub given: Option<(String, Vec<String>)>,
    /// Shares that the user may withdraw.
    pub shares: Vec<ShareRow>,
    /// Scopes that the user may share.
    pub shareable: Vec<String>,
    /// Whether the form for a new share is unfolded.
    pub is_open: bool,
}

/// A share.
pub struct ShareRow {
    /// Its author.
    pub by: String,
    /// User who gets access.
    pub with: String,
    /// Whether the author is somebody else.
    pub is_passed_on: bool,
    /// Shared scopes.
    pub scopes: Vec<String>,
    /// Note if it is restricted or not in force.
    pub state: Option<String>,
}
