//! Declaration of the attributes of a user. Code reads and writes a user's document through these constants; the REST
//! schema and the reference page derive from them.
//!
//! [`attributes`](super::attributes) has the rules for attributes that a request or a setting names at run time.

mod attribute;

pub use attribute::{
    Attribute, CLOSED_BY_IMPORT, Declaration, Document, Form, Name, PasswordHash, Questions, Status, Texts, WrittenBy,
};

/// Declares a constant for each attribute, and [`ALL`]. The doc comment is the help text.
macro_rules! user_attributes {
    ($($(#[doc = $help:literal])+ $constant:ident: $type:ident = $name:literal, $written_by:ident;)+) => {
        $($(#[doc = $help])+ pub const $constant: Attribute<$type> = Attribute::new($name);)+

        /// All declared attributes.
        pub const ALL: &[Declaration] = &[$(Declaration {
            name: $name,
            form: Form::$type,
            written_by: WrittenBy::$written_by,
            help: concat!($($help),+).trim_ascii(),
        }),+];
    };
}

user_attributes! {
    /// Applications on the user's dashboard.
    ASSIGNED_DASHBOARD: Texts = "assignedDashboard", Administrator;
    /// Two-letter country code.
    COUNTRY_CODE: Texts = "c", Administrator;
    /// Full name, and the claim `name`. A new user gets the user name.
    COMMON_NAME: Texts = "cn", User;
    /// Name of the country.
    COUNTRY: Texts = "co", Administrator;
    /// Department.
    DEPARTMENT_NUMBER: Texts = "departmentNumber", Administrator;
    /// Free text about the user.
    DESCRIPTION: Texts = "description", User;
    /// Preferred name for display.
    DISPLAY_NAME: Texts = "displayName", User;
    /// Employee number.
    EMPLOYEE_NUMBER: Texts = "employeeNumber", Administrator;
    /// Type of employment.
    EMPLOYEE_TYPE: Texts = "employeeType", Administrator;
    /// Fax number.
    FAX_NUMBER: Texts = "facsimileTelephoneNumber", User;
    /// First name, and the claim `given_name`.
    GIVEN_NAME: Texts = "givenName", User;
    /// Telephone number at home.
    HOME_PHONE: Texts = "homePhone", User;
    /// URL of the user's web page.
    HOME_PAGE: Texts = "inetUserHttpURL", Administrator;
    /// Whether the user can sign in. Absent means active. Deactivation revokes sessions and tokens. `Active` lifts only the writer's block.
    STATUS: Status = "inetUserStatus", Administrator;
    /// Initials.
    INITIALS: Texts = "initials", User;
    /// Linked accounts at identity providers and in directories.
    ALIASES: Texts = "iplanet-am-user-alias-list", Administrator;
    /// Redirect URL after a failed login of this user.
    FAILURE_URL: Texts = "iplanet-am-user-failure-url", Administrator;
    /// Redirect URL after a successful login of this user.
    SUCCESS_URL: Texts = "iplanet-am-user-success-url", Administrator;
    /// City.
    LOCALITY: Texts = "l", Administrator;
    /// Email addresses, and the claim `email`.
    MAIL: Texts = "mail", UserWithPassword;
    /// Manager of the user.
    MANAGER: Texts = "manager", Administrator;
    /// Mobile phone number.
    MOBILE: Texts = "mobile", User;
    /// Organization.
    ORGANIZATION: Texts = "o", Administrator;
    /// Name of the organization.
    ORGANIZATION_NAME: Texts = "organizationName", Administrator;
    /// Organizational unit.
    ORGANIZATIONAL_UNIT: Texts = "ou", Administrator;
    /// Pager number.
    PAGER: Texts = "pager", User;
    /// Postal address, and the claim `address`.
    POSTAL_ADDRESS: Texts = "postalAddress", User;
    /// Postal code.
    POSTAL_CODE: Texts = "postalCode", User;
    /// Preferred language.
    PREFERRED_LANGUAGE: Texts = "preferredLanguage", User;
    /// Preferred locale, and the claim `locale`.
    PREFERRED_LOCALE: Texts = "preferredlocale", User;
    /// Time zone, and the claim `zoneinfo`.
    PREFERRED_TIME_ZONE: Texts = "preferredtimezone", User;
    /// With `true`, the password is temporary: the user must replace it at the next login.
    PASSWORD_RESET: Texts = "pwdReset", Administrator;
    /// Room number.
    ROOM_NUMBER: Texts = "roomNumber", Administrator;
    /// With `allow`, the next SCIM client that writes the user takes the account over, and removes this attribute.
    SCIM_ADOPTION: Texts = "scimAdoption", Administrator;
    /// Last name, and the claim `family_name`. A new user gets the user name.
    SURNAME: Texts = "sn", User;
    /// State or province.
    STATE: Texts = "st", Administrator;
    /// Street.
    STREET: Texts = "street", User;
    /// Subscriber number in a mobile network.
    MSISDN: Texts = "sunIdentityMSISDNNumber", Administrator;
    /// Telephone number, and the claim `phone_number`.
    TELEPHONE_NUMBER: Texts = "telephoneNumber", UserWithPassword;
    /// Configuration that a thing can read.
    THING_CONFIG: Texts = "thingConfig", Administrator;
    /// Public keys of a thing, as JWK sets.
    THING_KEYS: Texts = "thingKeys", Administrator;
    /// OAuth 2.0 client to which the tokens of a thing are issued.
    THING_CLIENT: Texts = "thingOAuth2ClientName", Administrator;
    /// Properties of a thing.
    THING_PROPERTIES: Texts = "thingProperties", Administrator;
    /// Kind of thing: `device`, `service` or `gateway`. Only things have it.
    THING_TYPE: Texts = "thingType", Administrator;
    /// Job title.
    TITLE: Texts = "title", Administrator;
    /// User id. A new user gets the user name.
    UID: Texts = "uid", Administrator;
    /// Values of `mail` that the user has entered and not yet confirmed. They identify nobody.
    UNVERIFIED_MAIL: Texts = "unverifiedMail", Administrator;
    /// Name with which the user signs in.
    // The document has the spelled id here, and `principal::user_name` returns the present name.
    USERNAME: Name = "username", Creation;
    /// The claim `sub`, if it is not the user name: for a user from another system, after a rename, or if another user had the name.
    SUBJECT: Name = "subject", Creation;
    /// Password. Only its hash is stored, and it is never returned.
    PASSWORD: PasswordHash = "userpassword", Operation;
    /// Security questions. Only hashes of the answers are stored, and they are never returned.
    QUESTIONS: Questions = "kbaInfo", Operation;
    /// Time of the first write, such as `20240108232723Z`.
    CREATED: Texts = "createTimestamp", Server;
    /// Time of the last write.
    MODIFIED: Texts = "modifyTimestamp", Server;
}

/// Returns the names of the attributes that an update of the profile can set.
pub fn editable() -> impl Iterator<Item = &'static str> {
    ALL.iter().filter(|attribute| attribute.written_by.is_editable()).map(|attribute| attribute.name)
}

/// Returns who writes an attribute; `None` if it is not declared. `name` is its stored spelling.
pub fn written_by(name: &str) -> Option<WrittenBy> {
    ALL.iter().find(|attribute| attribute.name == name).map(|attribute| attribute.written_by)
}

#[cfg(test)]
mod tests;
