//! Serializes the claims of an access token, in AM's form or in that of RFC 9068.

use super::{ACCESS_TOKEN, AccessClaims, CTS};
use serde::{Serialize, Serializer, ser::SerializeMap};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Am,
    Rfc9068,
}

struct Payload<'p> {
    claims: &'p AccessClaims<'p>,
    form: Form,
}

impl AccessClaims<'_> {
    /// Returns the claims in the form of RFC 9068 §2.2.3, in which scopes are words of one string.
    pub fn standard(&self) -> impl Serialize {
        Payload { claims: self, form: Form::Rfc9068 }
    }
}

impl Serialize for AccessClaims<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Payload { claims: self, form: Form::Am }.serialize(serializer)
    }
}

impl Serialize for Payload<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { claims, form } = *self;
        let mut map = serializer.serialize_map(None)?;

        map.serialize_entry("sub", &claims.sub)?;
        map.serialize_entry("cts", CTS)?;
        optional(&mut map, "auth_level", claims.auth_level)?;
        map.serialize_entry("auditTrackingId", &claims.audit_tracking_id)?;
        optional(&mut map, "subname", claims.subname.as_ref())?;
        map.serialize_entry("iss", &claims.iss)?;
        map.serialize_entry("tokenName", ACCESS_TOKEN)?;
        map.serialize_entry("token_type", "Bearer")?;
        map.serialize_entry("authGrantId", &claims.auth_grant_id)?;

        if form == Form::Am || !claims.omits_aud {
            map.serialize_entry("aud", &claims.aud)?;
        }
        map.serialize_entry("nbf", &claims.nbf)?;
        map.serialize_entry("grant_type", &claims.grant_type)?;
        match form {
            Form::Am => map.serialize_entry("scope", &claims.scope)?,
            Form::Rfc9068 => map.serialize_entry("scope", &claims.scope.join(" "))?,
        }

        map.serialize_entry("auth_time", &claims.auth_time)?;
        map.serialize_entry("realm", &claims.realm)?;
        map.serialize_entry("exp", &claims.exp)?;
        optional(&mut map, "era", Some(claims.era).filter(|era| *era != 0))?;
        map.serialize_entry("iat", &claims.iat)?;
        map.serialize_entry("expires_in", &claims.expires_in)?;
        map.serialize_entry("jti", &claims.jti)?;
        map.serialize_entry("client_id", &claims.client_id)?;

        optional(&mut map, "sub_fence", claims.sub_generation)?;
        optional(&mut map, "policyResult", claims.policy_result)?;
        optional(&mut map, "session", claims.session.as_ref())?;
        optional(&mut map, "userinfo", Some(&claims.userinfo).filter(|requested| !requested.is_empty()))?;
        optional(&mut map, "act", claims.act.as_ref())?;
        optional(&mut map, "cnf", claims.cnf.as_ref())?;
        optional(&mut map, "origins", claims.origins.as_ref())?;
        optional(&mut map, "quorate_api", claims.api.as_ref())?;
        optional(&mut map, "quorate_login", claims.login.as_ref())?;

        for (name, value) in &claims.fields {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

fn optional<M: SerializeMap>(map: &mut M, name: &str, value: Option<impl Serialize>) -> Result<(), M::Error> {
    value.map_or(Ok(()), |value| map.serialize_entry(name, &value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;
    use serde_json::json;

    #[test]
    fn every_claim_that_is_read_is_also_written() {
        let mut expected = json!({
            "sub": "u~~2", "cts": CTS, "auth_level": 1, "auditTrackingId": "t", "subname": "u", "iss": "i",
            "tokenName": ACCESS_TOKEN, "token_type": "Bearer", "authGrantId": "g", "aud": ["a", "b"], "nbf": 2,
            "grant_type": "password", "scope": ["read", "write"], "auth_time": 3, "realm": "/", "exp": 4, "era": 5,
            "iat": 6, "expires_in": 7, "jti": "j", "client_id": "c", "sub_fence": 8, "policyResult": true,
            "session": "s", "userinfo": {"email": []}, "act": {"sub": "x"}, "cnf": {"jwk": {}}, "origins": "o",
            "quorate_api": {"name": "a"}, "quorate_login": {"journey": "Login"}, "custom": 9,
        });
        let mut claims = AccessClaims::deserialize(&expected).unwrap();
        claims.fields.insert("custom".into(), 9.into());
        assert_eq!(json!(claims), expected);

        expected["scope"] = "read write".into();
        assert_eq!(json!(claims.standard()), expected);

        claims.omits_aud = true;
        expected.as_object_mut().unwrap().remove("aud");
        assert_eq!(json!(claims.standard()), expected);
    }
}
