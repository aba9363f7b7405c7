//! Texts of the pages, in the language of the person who reads them.
//!
//! | rule                                                                                  | implemented in  |
//! |---------------------------------------------------------------------------------------|-----------------|
//! | language: parameter, cookie, `Accept-Language`, the platform's locale, English        | [`Translator::of`]  |
//! | texts of the realm go before those of the catalogue; `{client}` stands for a variable | [`theme::texts`] |
//! | plural forms, and marks that keep foreign names in place in right-to-left text        | Fluent          |
//! | every language has every text, with the same variables                                | the tests       |

use crate::theme::{self, Edition};
use actix_web::HttpRequest;
use fluent_bundle::{FluentArgs, FluentResource, FluentValue, concurrent::FluentBundle};
use quorate_app::{
    app::AppState,
    identity::sessions::{cookies, settings},
    request::accepted_locales,
};
use quorate_base::text::locales::Locales;
use quorate_raft::RealmPath;
use std::{collections::BTreeMap, sync::LazyLock};

/// Cookie that remembers the language which somebody has chosen.
pub const COOKIE: &str = "locale";

/// A language that pages are written in.
pub struct Language {
    /// Tag for the attribute `lang` (BCP 47).
    pub tag: &'static str,
    /// Direction of its script.
    pub dir: &'static str,
    /// Its own name for itself.
    pub name: &'static str,
    texts: FluentBundle<FluentResource>,
}

/// All languages; English first, because it is the last resort.
pub static LANGUAGES: LazyLock<[Language; 5]> = LazyLock::new(|| {
    [
        Language::new("en", "ltr", "English", include_str!("texts/en.ftl")),
        Language::new("de", "ltr", "Deutsch", include_str!("texts/de.ftl")),
        Language::new("fr", "ltr", "Français", include_str!("texts/fr.ftl")),
        Language::new("es", "ltr", "Español", include_str!("texts/es.ftl")),
        Language::new("ar", "rtl", "العربية", include_str!("texts/ar.ftl")),
    ]
});

impl Language {
    fn new(tag: &'static str, dir: &'static str, name: &'static str, source: &str) -> Self {
        let mut texts = FluentBundle::new_concurrent(tag.parse().into_iter().collect());
        // A test reads the same files, so what is lost here is seen there.
        let resource = FluentResource::try_new(source.to_owned()).unwrap_or_else(|(readable, _)| readable);
        let _ = texts.add_resource(resource);
        Self { tag, dir, name, texts }
    }

    fn format(&self, key: &str, args: Option<&FluentArgs<'_>>) -> Option<String> {
        let pattern = self.texts.get_message(key)?.value()?;
        Some(self.texts.format_pattern(pattern, args, &mut Vec::new()).into_owned())
    }
}

/// The language of one page, and the texts that the realm replaces.
pub struct Translator {
    language: &'static Language,
    own: BTreeMap<String, String>,
}

impl Translator {
    /// Chooses the language for `request`; `asked` holds the languages that its parameters name, best first.
    pub fn of(app: &AppState, realm: &RealmPath, request: &HttpRequest, asked: &[Option<&str>]) -> Self {
        let chosen = cookies::values(request, COOKIE).find(|tag| LANGUAGES.iter().any(|language| language.tag == tag));
        let wanted = asked.iter().copied().chain([chosen.as_deref()]);
        let wanted = wanted.flatten().collect::<Vec<_>>().join(" ");
        Self::choose(app, realm, accepted_locales(request.headers(), Some(&wanted)))
    }

    /// Chooses the language for somebody who has sent no request, by the locale in the profile.
    pub fn in_locale(app: &AppState, realm: &RealmPath, locale: Option<&str>) -> Self {
        Self::choose(app, realm, accepted_locales(&Default::default(), locale))
    }

    /// Chooses the best language for `locales`.
    pub fn choose(app: &AppState, realm: &RealmPath, locales: Locales) -> Self {
        let locales = locales.or(&settings::locale(app));
        let known: Vec<_> = LANGUAGES.iter().map(|language| (language.tag, language.tag)).collect();
        let tag = locales.choose(&known);
        let [english, ..] = &*LANGUAGES;
        let language = LANGUAGES.iter().find(|language| Some(language.tag) == tag).unwrap_or(english);
        Self { language, own: theme::texts(app, realm, Edition::Live, language.tag) }
    }

    /// Takes the texts of the realm's draft.
    #[must_use]
    pub fn drafted(self, app: &AppState, realm: &RealmPath) -> Self {
        Self { own: theme::texts(app, realm, Edition::Draft, self.language.tag), ..self }
    }

    /// Returns the language.
    pub const fn language(&self) -> &'static Language {
        self.language
    }

    /// Returns a text without variables.
    pub fn say(&self, text: Text) -> String {
        self.format(text.key(), None)
    }

    /// Returns a text with its variables filled in.
    pub fn tell(&self, text: Text, values: &[(&str, FluentValue<'_>)]) -> String {
        self.format(text.key(), Some(&values.iter().cloned().collect()))
    }

    fn format(&self, key: &str, args: Option<&FluentArgs<'_>>) -> String {
        if let Some(own) = self.own.get(key) {
            return args.into_iter().flat_map(FluentArgs::iter).fold(own.clone(), |text, (name, value)| {
                let value = match value {
                    FluentValue::String(value) => value.to_string(),
                    FluentValue::Number(value) => value.as_string().into_owned(),
                    _ => return text,
                };
                text.replace(&format!("{{{name}}}"), &value)
            });
        }
        let [english, ..] = &*LANGUAGES;
        self.language.format(key, args).or_else(|| english.format(key, args)).unwrap_or_default()
    }
}

/// Declares the texts, so that a missing one does not compile.
macro_rules! texts {
    ($($name:ident $key:literal)*) => {
        /// A text of the pages.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[expect(missing_docs, reason = "texts/en.ftl says what each is")]
        pub enum Text { $($name),* }

        impl Text {
            const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the text with this name in the files of the languages.
            pub fn find(key: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|text| text.key() == key)
            }

            /// Name of the text in the files of the languages.
            const fn key(self) -> &'static str {
                match self { $(Self::$name => $key),* }
            }
        }
    };
}

texts! {
    SignIn "sign-in"
    SignInTo "sign-in-to"
    BackTo "back-to"
    UserName "user-name"
    Password "password"
    OneTimeCode "one-time-code"
    RecoveryCode "recovery-code"
    UseRecoveryCode "use-recovery-code"
    ChooseService "choose-service"
    Yes "yes"
    No "no"
    Cancel "cancel"
    Show "show"
    Copy "copy"
    CheckNow "check-now"
    KeepCodes "keep-codes"
    CodesKept "codes-kept"
    QrCode "qr-code"
    QrSecret "qr-secret"
    QrOpen "qr-open"
    Unable "unable"
    PasskeyCreate "passkey-create"
    PasskeyUse "passkey-use"
    PasskeyMissing "passkey-missing"
    PasskeyFailed "passkey-failed"
    PasskeyWithout "passkey-without"
    AcceptTerms "accept-terms"
    ShareWith "share-with"
    SecurityQuestion "security-question"
    SecurityAnswer "security-answer"
    SignInWith "sign-in-with"
    OwnAccount "own-account"
    Required "required"
    TooShort "too-short"
    TooLong "too-long"
    Taken "taken"
    FirstName "first-name"
    LastName "last-name"
    PhoneNumber "phone-number"
    RepeatPassword "repeat-password"
    NameTaken "name-taken"
    ProviderFailed "provider-failed"
    ProviderFactorMissing "provider-factor-missing"
    NotProvisioned "not-provisioned"
    NotAccepted "not-accepted"

    WrongPassword "wrong-password"
    WrongCode "wrong-code"
    WrongAnswer "wrong-answer"
    PausedTitle "paused-title"
    Paused "paused"
    TryAgain "try-again"
    Locked "locked"
    LockWarning "lock-warning"
    NotActive "not-active"
    PageExpired "page-expired"
    FormExpired "form-expired"
    CookiesNeeded "cookies-needed"
    SessionLimit "session-limit"
    OtherUser "other-user"
    SignInAnew "sign-in-anew"
    NoService "no-service"
    NoRealm "no-realm"
    Preview "preview"
    PreviewRefused "preview-refused"

    SuspendedTitle "suspended-title"
    Suspended "suspended"
    LinkTitle "link-title"
    LinkAdvice "link-advice"
    LinkOverTitle "link-over-title"
    LinkOver "link-over"

    Help "help"
    Privacy "privacy"
    Terms "terms"
    Trouble "trouble"
    ForgotPassword "forgot-password"
    CreateAccount "create-account"
    Language "language"
    ChangeLanguage "change-language"
    ErrorTitle "error-title"
    GoOn "go-on"
    OnwardTitle "onward-title"
    OnwardLink "onward-link"

    ConsentTitle "consent-title"
    ConsentNothing "consent-nothing"
    ConsentUnknown "consent-unknown"
    ConsentActTitle "consent-act-title"
    ConsentAdminister "consent-administer"
    ConsentRead "consent-read"
    ScopeOpenid "scope-openid"
    ScopeProfile "scope-profile"
    ScopeEmail "scope-email"
    ScopeAddress "scope-address"
    ScopePhone "scope-phone"
    ScopeGroups "scope-groups"
    ScopeOfflineAccess "scope-offline-access"
    ConsentPublisher "consent-publisher"
    SignedInAs "signed-in-as"
    NotYou "not-you"
    ConsentRemember "consent-remember"
    ConsentAllow "consent-allow"
    ConsentDeny "consent-deny"
    ConsentBack "consent-back"

    ClientErrorTitle "client-error-title"
    ClientErrorAdvice "client-error-advice"
    UnavailableTitle "unavailable-title"
    UnavailableAdvice "unavailable-advice"
    ServerErrorTitle "server-error-title"
    ServerErrorAdvice "server-error-advice"

    ApprovalTitle "approval-title"
    ApprovalAdvice "approval-advice"
    ApprovalCompare "approval-compare"
    ApprovalUntil "approval-until"
    ApprovalSignIn "approval-sign-in"
    ApprovalAllowed "approval-allowed"
    ApprovalAllowedAdvice "approval-allowed-advice"
    ApprovalDenied "approval-denied"
    ApprovalDeniedAdvice "approval-denied-advice"
    ApprovalNotTaken "approval-not-taken"
    ApprovalOver "approval-over"
    DeviceTitle "device-title"
    DeviceAdvice "device-advice"
    DeviceCode "device-code"
    DeviceUnknown "device-unknown"
    DevicePaused "device-paused"
    DeviceConfirmTitle "device-confirm-title"
    DeviceConfirmAdvice "device-confirm-advice"
    DeviceAsks "device-asks"
    DeviceAllow "device-allow"
    DeviceDeny "device-deny"
    DeviceConnected "device-connected"
    DeviceConnectedAdvice "device-connected-advice"
    DeviceRefused "device-refused"
    DeviceRefusedAdvice "device-refused-advice"

    AccountTitle "account-title"
    RecoveryCodes "recovery-codes"
    Profile "profile"
    FullName "full-name"
    Mail "mail"
    CurrentPassword "current-password"
    OnlyForMail "only-for-mail"
    Save "save"
    ChangePassword "change-password"
    NewPassword "new-password"
    NewPasswordHint "new-password-hint"
    Sessions "sessions"
    ThisSession "this-session"
    SessionFacts "session-facts"
    End "end"
    EndAllOthers "end-all-others"
    EndOthers "end-others"
    SecondFactors "second-factors"
    NoDevices "no-devices"
    AuthenticatorApp "authenticator-app"
    Passkey "passkey"
    Remove "remove"
    NewRecoveryCodes "new-recovery-codes"
    Applications "applications"
    NoApplications "no-applications"
    Until "until"
    UntilWithdrawn "until-withdrawn"
    Withdraw "withdraw"
    DoneProfile "done-profile"
    DonePassword "done-password"
    DoneSessions "done-sessions"
    DoneDevice "done-device"
    DoneApplication "done-application"
    WrongCurrentPassword "wrong-current-password"
    NotSaved "not-saved"

    Sharing "sharing"
    SharingRequests "sharing-requests"
    SharingRequest "sharing-request"
    SharingApproved "sharing-approved"
    SharingMailLink "sharing-mail-link"
    SharingOwner "sharing-owner"
    SharingNobody "sharing-nobody"
    SharingPassedOn "sharing-passed-on"
    SharingLimited "sharing-limited"
    SharingInactive "sharing-inactive"
    SharingNew "sharing-new"
    SharingScopes "sharing-scopes"
    SharingButton "sharing-button"
    SharingPrevious "sharing-previous"
    SharingNext "sharing-next"
    SharingNoScope "sharing-no-scope"
    SharingNoUser "sharing-no-user"
    SharingGone "sharing-gone"
    SharingDone "sharing-done"
    SharingConsent "sharing-consent"

    LogoutTitle "logout-title"
    LogoutAdvice "logout-advice"
    LogoutButton "logout-button"
    LogoutStay "logout-stay"
    SignedOutTitle "signed-out-title"
    SignedOutAdvice "signed-out-advice"
    SignInAgain "sign-in-again"
    FactorTooOld "factor-too-old"
    ChooseFactor "choose-factor"
    ChooseEnrolment "choose-enrolment"
    ScanCode "scan-code"
    TemporaryPassword "temporary-password"
    PasswordMismatch "password-mismatch"
    CommonPassword "common-password"
    MfaOff "mfa-off"
    AddApp "add-app"
    AddPasskey "add-passkey"
    LinkedAccounts "linked-accounts"
    DoneUnlink "done-unlink"
    MailUnverified "mail-unverified"
    SendLink "send-link"
    DoneLink "done-link"
    VerifyTitle "verify-title"
    VerifyAdvice "verify-advice"
    VerifyDone "verify-done"
    VerifyTaken "verify-taken"
    Console "console"
    ConsoleNoRealm "console-no-realm"
    ConsoleNoAccess "console-no-access"
    SignInOther "sign-in-other"
    SignInTopLevel "sign-in-top-level"
    SignInToRealm "sign-in-to-realm"
    SignInAtProvider "sign-in-at-provider"
    ConfirmSession "confirm-session"
    EffectSession "effect-session"
    ConfirmSessions "confirm-sessions"
    EffectSessions "effect-sessions"
    ConfirmDevice "confirm-device"
    EffectDevice "effect-device"
    ConfirmCodes "confirm-codes"
    EffectCodes "effect-codes"
    ConfirmUnlink "confirm-unlink"
    EffectUnlink "effect-unlink"
    ConfirmWithdraw "confirm-withdraw"
    EffectApplication "effect-application"
    EffectShare "effect-share"
}

#[cfg(test)]
mod tests {
    use super::*;
    use fluent_bundle::FluentResource;
    use std::collections::BTreeSet;

    /// Returns the messages of a file, each with the variables that it uses.
    fn messages(source: &str) -> BTreeMap<String, BTreeSet<String>> {
        FluentResource::try_new(source.to_owned()).map_err(|(_, errors)| errors).expect("no mistakes");
        let mut found: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        let mut current = None;
        for line in source.lines().filter(|line| !line.starts_with('#')) {
            if let Some((key, _)) = line.split_once(" =").filter(|_| line.starts_with(|c: char| c.is_ascii_lowercase()))
            {
                assert!(found.insert(key.to_owned(), BTreeSet::new()).is_none(), "{key} stands there twice");
                current = Some(key.to_owned());
            }
            let Some(variables) = current.as_ref().and_then(|key| found.get_mut(key)) else { continue };
            let names = line.split('$').skip(1).filter_map(|rest| rest.split(|c: char| !c.is_alphanumeric()).next());
            variables.extend(names.map(str::to_owned));
        }
        found
    }

    #[test]
    fn every_language_has_every_text_with_the_same_variables() {
        let english = messages(include_str!("texts/en.ftl"));
        let keys: BTreeSet<&str> = Text::ALL.iter().map(|text| text.key()).collect();
        assert_eq!(english.keys().map(String::as_str).collect::<BTreeSet<_>>(), keys);
        for (tag, source) in [
            ("de", include_str!("texts/de.ftl")),
            ("fr", include_str!("texts/fr.ftl")),
            ("es", include_str!("texts/es.ftl")),
            ("ar", include_str!("texts/ar.ftl")),
        ] {
            for (key, variables) in &messages(source) {
                assert_eq!(english.get(key), Some(variables), "{tag}: {key}");
            }
            assert_eq!(messages(source).len(), english.len(), "{tag} lacks a text");
        }
    }
}
