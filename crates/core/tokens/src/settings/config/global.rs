//! Attributes of the provider's global service, apart from its defaults for realms.

use quorate_app::settings_group;

settings_group! {
    /// Settings of the provider that exist once for the cluster.
    pub struct GlobalConfig("", "") {
        /// In AM, the number of revoked tokens that each server caches.
        blacklist_cache_size: u64 = 10_000
            => "blacklistCacheSize", "Token Blacklist Cache Size", no_effect(REVOKED_AT_ONCE);
        /// In AM, the interval at which servers poll for revoked tokens.
        blacklist_poll_interval: u64 = 60
            => "blacklistPollInterval", "Blacklist Poll Interval (seconds)", no_effect(REVOKED_AT_ONCE);
        /// In AM, the time for which expired tokens stay on the blacklist.
        blacklist_purge_delay: u64 = 1
            => "blacklistPurgeDelay", "Blacklist Purge Delay (minutes)", no_effect(REVOKED_AT_ONCE);
        /// In AM, issues client-based tokens in an older format.
        stateless_grant_token_upgrade_compatibility_mode: bool = false
            => "statelessGrantTokenUpgradeCompatibilityMode", "Client-Based Grant Token Upgrade Compatibility Mode",
            no_effect("client-based tokens have one form; there is none to be compatible with");
        /// In AM, the layout of tokens in the token store.
        storage_scheme: Box<str> = "CTS_ONE_TO_ONE_MODEL"
            => "storageScheme", "CTS Storage Scheme", one_of(&["CTS_ONE_TO_ONE_MODEL", "CTS_GRANT_SET_MODEL"]),
            no_effect("tokens are kept as grant sets, in replicated memory");
        /// Rejects assertions whose lifetime exceeds the limit below.
        jwt_token_lifetime_validation_enabled: bool = true
            => "jwtTokenLifetimeValidationEnabled", "Enforce JWT Unreasonable Lifetime";
        /// Maximum lifetime of assertions. Values above one day are capped.
        jwt_token_unreasonable_lifetime: u64 = 1800
            => "jwtTokenUnreasonableLifetime", "JWT Unreasonable Lifetime (seconds)", min(1);
        /// Additional claims that assertions must contain.
        jwt_token_required_claims: Vec<Box<str>> = &[]
            => "jwtTokenRequiredClaims", "Required Claims in JWTs";
        /// Shows the form for the user code of a device before the login, in realms that have no setting of their own.
        allow_unauthorised_access_to_user_code_form: bool = false
            => "allowUnauthorisedAccessToUserCodeForm", "Allow Unauthorised Access To User Code Form";
    }
}

const REVOKED_AT_ONCE: &str =
    "what is revoked is dead on all nodes when that is answered; there is nothing to poll or purge";
