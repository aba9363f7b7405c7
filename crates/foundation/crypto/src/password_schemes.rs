//! Recognizes the forms in which other systems store passwords. Such a value must not become a password itself: anyone
//! who has seen the export could sign in with it, and the user could not.

use regex::Regex;
use std::sync::LazyLock;

/// Patterns of stored passwords, each with the name of its family unless the marker says it. The first group of a
/// pattern is the marker of the scheme, and contains nothing of salt or hash.
const FORMS: [(&str, Option<&str>); 18] = [
    // RFC 2307 §5.3, as extended by directory servers, Dovecot and Spring Security.
    (
        r"(?i)^(\{(?:s?sha(?:-?[0-9]{1,3}){0,2}|s?md[45]|pbkdf2[a-z0-9_@-]{0,32}|argon2(?:i|d|id)?|[bs]?crypt|pkcs5s2|[a-z0-9]{1,8}-crypt|scram-sha-[0-9]{1,3}|apr1|bsdmd5|ntlm|sasl|clear|cleartext|plain|noop|base64|aes|3des|rc4|blowfish)(?:\.(?:hex|b64|base64))?\}).",
        None,
    ),
    (r"^(\{[A-Z][A-Z0-9_.-]{1,31}\})[A-Za-z0-9+/=$.,:_-]{24,}$", None),
    // crypt(5) and the PHC string format.
    (r"^(\$2[abxy]?\$)[0-9]{2}\$.", Some("bcrypt")),
    (r"^(\$(?:argon2(?:i|d|id)|pbkdf2(?:-sha[0-9]{1,3})?|scrypt|bcrypt-sha256)\$).+\$.", None),
    (r"^(\$(?:1|apr1)\$).*\$[./A-Za-z0-9]{16,}$", Some("MD5-crypt")),
    (r"^(\$5\$).*\$[./A-Za-z0-9]{16,}$", Some("SHA-256-crypt")),
    (r"^(\$6\$).*\$[./A-Za-z0-9]{16,}$", Some("SHA-512-crypt")),
    (r"^(\$g?y\$).*\$[./A-Za-z0-9]{16,}$", Some("yescrypt")),
    (r"^(\$[PHS]\$)[./A-Za-z0-9]{31,}$", Some("phpass")),
    (r"^(\$[a-z0-9-]{1,20}[$,]).*\$[./A-Za-z0-9+=_-]{22,}$", None),
    // Django, Werkzeug and PostgreSQL.
    (r"^(pbkdf2_sha[0-9]{1,3}|argon2|bcrypt(?:_sha256)?|scrypt|SCRAM-SHA-256)\$.*\$.", None),
    (r"^(pbkdf2:sha[0-9]{1,3}|scrypt)[:0-9]*\$.+\$.", None),
    (r"^((?:unsalted_)?(?:md5|sha[0-9]{1,3}))\$.*\$[0-9a-f]{32,}$", None),
    (r"^(AQAAAA)[EI]AA[A-Za-z0-9+/]{73}==$", Some("ASP.NET Identity")),
    (r"^(\*)[0-9A-F]{40}$", Some("MySQL")),
    (r"^(md5|\$NT\$)[0-9a-fA-F]{32}$", None),
    (r"^(sha[0-9]{1,3}):[0-9]+:.+:[A-Za-z0-9+/=]{16,}$", Some("PBKDF2")),
    (r"^(\{ldap\}\{[A-Za-z0-9-]{1,16}\}).", None),
];

static COMPILED: LazyLock<Vec<(Regex, Option<&str>)>> =
    LazyLock::new(|| FORMS.iter().filter_map(|(pattern, family)| Some((Regex::new(pattern).ok()?, *family))).collect());

/// Returns the name of the scheme if `text` is a hashed or encoded password. The name is safe to show.
pub fn of(text: &str) -> Option<String> {
    // shadow(5) marks the hash of a locked account with `!`.
    let text = text.trim().trim_start_matches('!');
    COMPILED.iter().find_map(|(form, family)| {
        let marker = form.captures(text)?.get(1)?.as_str();
        Some(family.map_or_else(|| marker.to_owned(), |family| format!("{family} ({marker})")))
    })
}

/// Whether `text` is a row of asterisks or bullets, which exports write in place of a secret.
pub fn is_mask(text: &str) -> bool {
    let text = text.trim();
    !text.is_empty() && text.chars().all(|c| matches!(c, '*' | '\u{2022}' | '\u{25cf}'))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stands for `#` in the examples.
    const HASH: &str = "OfXVTInbvCKMaqV0YjVbz3w1ilCWrBpymsAyWX5jYAA";

    #[test]
    fn stored_passwords_are_recognized_and_named() {
        assert_eq!(COMPILED.len(), FORMS.len(), "every pattern compiles");
        for (text, scheme) in [
            ("{SSHA512}#", "{SSHA512}"),
            (" {ssha}#\n", "{ssha}"),
            ("{SHA-256}#", "{SHA-256}"),
            ("{PBKDF2-HMAC-SHA256}10000:#", "{PBKDF2-HMAC-SHA256}"),
            ("{bcrypt}$2a$10$#", "{bcrypt}"),
            ("{CRYPT}aaXrPq1zU8Gk2", "{CRYPT}"),
            ("{SHA512-CRYPT}$6$salt$#", "{SHA512-CRYPT}"),
            ("{ARGON2}$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$#", "{ARGON2}"),
            ("{X-ORCLLMV}#", "{X-ORCLLMV}"),
            ("$2y$10$#", "bcrypt ($2y$)"),
            ("$argon2i$v=19$m=4096,t=3,p=1$c2FsdA$#", "$argon2i$"),
            ("$pbkdf2-sha256$29000$c2FsdA$#", "$pbkdf2-sha256$"),
            ("$1$salt$#", "MD5-crypt ($1$)"),
            ("$5$salt$#", "SHA-256-crypt ($5$)"),
            ("!$6$rounds=5000$salt$#", "SHA-512-crypt ($6$)"),
            ("$y$j9T$salt$#", "yescrypt ($y$)"),
            ("$P$#", "phpass ($P$)"),
            ("$sha1$40000$salt$#", "$sha1$"),
            ("pbkdf2_sha256$600000$salt$#=", "pbkdf2_sha256"),
            ("bcrypt_sha256$$2b$12$#", "bcrypt_sha256"),
            ("pbkdf2:sha256:600000$salt$#", "pbkdf2:sha256"),
            ("md5$salt$0123456789abcdef0123456789abcdef", "md5"),
            ("AQAAAAIAAYagAAAAE#0123456789012345678901==", "ASP.NET Identity (AQAAAA)"),
            ("*0123456789ABCDEF0123456789ABCDEF01234567", "MySQL (*)"),
            ("md50123456789abcdef0123456789abcdef", "md5"),
            ("$NT$0123456789abcdef0123456789abcdef", "$NT$"),
            ("sha256:1000:c2FsdA:#", "PBKDF2 (sha256)"),
            ("{ldap}{SSHA}#", "{ldap}{SSHA}"),
        ] {
            assert_eq!(of(&text.replace('#', HASH)).as_deref(), Some(scheme), "{text}");
        }
    }

    #[test]
    fn braces_and_dollars_alone_make_no_hash() {
        for text in [
            "{shadow}fax-2024",
            "{MyPass}word123",
            "{HELLO}world-42",
            "{SSHA512}",
            "my{SSHA}password",
            "{3F2504E0-4F89-11D3-9A0C-0305E82C3301}",
            "$2a$money$money",
            "$6$ix-dollars$",
            "$ecret$pa$$word",
            "pa$$w0rd$2b$10$",
            "argon2 is my password",
            HASH,
        ] {
            assert_eq!(of(text), None, "{text}");
        }
    }
}
