//! Reasons why a writer may not make a change (ADR 65).

/// Reason why a guard has rejected a change. The text is for the caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    /// The user's own credentials would change without a recent second factor.
    #[error("This change needs a second factor from the last 15 minutes. Sign in again with it.")]
    FactorTooOld,
    /// A user who signs in through another system would get a password here.
    #[error("This user signs in through another system. Only an administrator of the realm can give it a password.")]
    FirstPassword,
    /// A user would unlink the provider that manages the account.
    #[error("Your organization manages this account through that provider, so only an administrator can unlink it.")]
    ManagedLink,
    /// The client has, or would get, a scope of the REST API or of SCIM.
    #[error(
        "Not allowed scopes: only RealmAdmin writes or deletes a client with the scope quorate:read, quorate:write, \
         quorate:platform, quorate:scim or quorate:scim:privileged."
    )]
    AdministrativeClient,
    /// A platform client would write an administrative client that is not that of a team's pipeline.
    #[error(
        "A platform client writes only the clients of teams' pipelines: with no other scope than quorate:read and \
         quorate:write, no other grant than client_credentials, and no owners. They must own nothing that no team \
         owns. This change needs RealmAdmin."
    )]
    PlatformClient,
    /// A platform client would change how a client authenticates that belongs to no team.
    #[error(
        "A platform client binds only the clients of teams and of their pipelines. Changing any other binding, or the \
         settings of an issuer that has one, needs RealmAdmin. Keep those bindings in an issuer of their own."
    )]
    PlatformBinding,
    /// The client or agent has the name of the built-in client.
    #[error("The name quorate-cli is reserved for `quorate login`, so writing or deleting it needs RealmAdmin.")]
    CliClient,
    /// The object is a trusted JWT issuer, or a group of them.
    #[error("A trusted JWT issuer can act as any user, so writing or deleting it needs RealmAdmin")]
    TrustedIssuer,
    /// The realm signs in by `mail`, and the user's new name is the verified address of another user.
    #[error("Another user signs in with this name as an email address. Choose another name, or remove that address.")]
    NameIsAddress,
    /// Another user has the user's new name.
    #[error("Another user has this name. Choose another name, or rename or delete that user.")]
    NameTaken,
    /// The object has, or gives, privileges that the writer lacks.
    #[error("User does not have enough privileges.")]
    Privileges,
}
