use super::*;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

/// Macaroons and their bound discharges from pymacaroons, in V1 and V2. The root keys are `root` and `third`.
const FOREIGN: [(&str, &str); 2] = [
    (
        "MDAyMGxvY2F0aW9uIGh0dHBzOi8vYXMuZXhhbXBsZQowMDEyaWRlbnRpZmllciBpZAowMDBhY2lkIGEKMDAwZWNpZCB0ZXJtcwowMDUxd\
         mlkIMwHVi-nSn6A4UvAIyTACIfuWEQ2qb02bwW71eaTwUUw0j-3qmcznVo1agz59Tbf3jIObROtiVnhGa_a7iEoVUvuyM_jYS8o_QowMD\
         FkY2wgaHR0cHM6Ly90ZXJtcy5leGFtcGxlCjAwMmZzaWduYXR1cmUggjhdZ9xMyOnDMjMwxoeBh9afGOuATvXd1obEgNBhMD4K",
        "MDAwZWxvY2F0aW9uIAowMDE1aWRlbnRpZmllciB0ZXJtcwowMDBhY2lkIGIKMDAyZnNpZ25hdHVyZSDbMWpjOqMGhdCni6Rzu7x1eTTQO\
         eVB0gLJO9583mdQiQo",
    ),
    (
        "AgESaHR0cHM6Ly9hcy5leGFtcGxlAgJpZAACAWEAARVodHRwczovL3Rlcm1zLmV4YW1wbGUCBXRlcm1zBEihpqChuaaBfIRI56Z_s5psf\
         QYry36EVr5jZ5bppZM2asJEWVXTcop6rEcsdBcIpKuixREYFxivw-glPa2DnifU6GCLsq0SNlEAAAYg_JIcwcp-3DYwvJaGCnt3LOZ3yA\
         5xBQvpIfGIYGxWs0U",
        "AgEAAgV0ZXJtcwACAWIAAAYgZ8quoGrQKwhl5O2RGCeTMbSgtOyL-OZmlWh4dJp-Uj0",
    ),
];

fn conditions(macaroon: &Macaroon, discharges: &[&Macaroon]) -> Option<Vec<Vec<u8>>> {
    macaroon.conditions(macaroon.verify(b"root")?, discharges.iter().copied().cloned().collect())
}

#[test]
fn macaroons_of_another_library_are_read_verified_and_written_alike() {
    for (text, discharge) in FOREIGN {
        let [mut macaroon, discharge] = [text, discharge].map(|text| Macaroon::parse(text).expect("a macaroon"));
        assert_eq!(macaroon.encode().as_deref(), Some(text));
        assert_eq!(conditions(&macaroon, &[&discharge]), Some(vec![b"b".to_vec(), b"a".to_vec()]));
        assert_eq!(conditions(&macaroon, &[]), None);
        macaroon.add_first_party(b"c");
        assert_eq!(conditions(&macaroon, &[&discharge]), None, "it is bound to the former one");
    }
}

#[test]
fn no_changed_or_shortened_macaroon_is_valid() {
    let mut macaroon = Macaroon::new(MacaroonFormat::V2, b"root", &[7; 200]);
    macaroon.add_first_party(b"a");
    macaroon.add_third_party(b"", b"third", b"terms");
    let bytes = URL_SAFE_NO_PAD.decode(macaroon.encode().expect("small")).expect("base64url");
    let is_valid =
        |bytes: &[u8]| Macaroon::parse(&URL_SAFE_NO_PAD.encode(bytes)).is_some_and(|it| it.verify(b"root").is_some());
    assert!(is_valid(&bytes));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 1;
        assert!(!is_valid(&changed) && !is_valid(&bytes[..at]), "byte {at}");
    }
    macaroon.caveats.reverse();
    assert!(macaroon.verify(b"root").is_none());
    macaroon.caveats.remove(0);
    assert!(macaroon.verify(b"root").is_none());
}

#[test]
fn a_discharge_cannot_discharge_itself() {
    let mut macaroon = Macaroon::new(MacaroonFormat::V2, b"root", b"id");
    macaroon.add_third_party(b"", b"third", b"terms");
    let mut discharge = Macaroon::new(MacaroonFormat::V2, b"third", b"terms");
    assert_eq!(conditions(&macaroon, &[&discharge]), Some(Vec::new()));
    discharge.add_third_party(b"", b"third", b"terms");
    assert_eq!(conditions(&macaroon, &[&discharge]), None);
}
