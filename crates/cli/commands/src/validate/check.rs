//! Writes the objects of files to an empty node, and runs their tests there.

use super::{report::Report, substitutes::Substitutes};
use crate::{
    admin::{Session, Unreachable},
    import::{order, restrictions::Restrictions, work::Work},
    transfer::{
        Contents, Item,
        declarations::{self, InvalidField, all_errors},
        realm_path,
        report::Verdict,
    },
};
use quorate_files::{ObjectKind, Version};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::Path;

/// Adds the errors and the test results of `contents` to `report`.
pub(super) fn run(mut session: Session, mut contents: Contents, report: Report) -> Result<Report, Unreachable> {
    let realms = contents.declared_realms.clone();
    let restrictions = Restrictions::of(&mut session, &realms, &mut Contents::default())?;
    let work = Work::new(session, realms.clone(), restrictions);
    let mut check = Check { work, substitutes: Substitutes::default(), report };

    for realm in &realms {
        if let Some(problem) = check.create_realm(realm)? {
            check.report.errors.push(format!("realm: {realm}: {problem}"));
            contents.items.retain(|item| item.realm != *realm);
        }
    }

    let items = order::ordered(contents.items);
    let are_valid: Vec<bool> = items.iter().map(|item| check.object(item)).collect();

    // A test can depend on other APIs at its host, so all are written first.
    for (item, is_valid) in items.iter().zip(are_valid).filter(|(item, _)| item.kind.is(ObjectKind::Api)) {
        check.tests(item, is_valid)?;
    }

    Ok(Report { objects: items.len(), assumed: check.substitutes.undeclared(&items), ..check.report })
}

struct Check {
    work: Work,
    substitutes: Substitutes,
    report: Report,
}

#[derive(Deserialize)]
struct TestResults {
    failures: Vec<Finding>,
    warnings: Vec<Finding>,
}

#[derive(Deserialize)]
struct Finding {
    index: usize,
    message: String,
    /// Null if the test has not run.
    check: Value,
}

impl Check {
    /// Creates a realm with its parents. Returns the reason if that fails.
    fn create_realm(&mut self, realm: &str) -> Result<Option<String>, Unreachable> {
        let mut path = String::new();

        for level in realm.split('/').filter(|level| !level.is_empty()) {
            path = format!("{path}/{level}");
            let Some(item) = declarations::new_realm(Path::new(""), &path, Version::Unversioned) else { continue };

            let entry = self.work.persist(&item)?;
            if entry.verdict == Verdict::Failed {
                return Ok(Some(entry.notes.join("; ")));
            }
        }

        // Whether the real realm lets clients skip consent is not known here.
        let provider = format!("{}/realm-config/services/oauth-oidc", realm_path(realm));
        let consent = json!({"consent": {"clientsCanSkipConsent": true}});
        let reply = self.work.session().send("PUT", &provider, "protocol=2.1,resource=1.0", Some(&consent))?;
        Ok((!reply.is_ok()).then(|| reply.message()))
    }

    /// Writes as much of an object as is valid. Returns whether that is all of it.
    fn object(&mut self, item: &Item) -> bool {
        let result = all_errors::check(&item.body, |body| self.write(Item { body, ..item.clone() }));
        let warnings = self.work.session().take_warnings();

        if let Err(errors) = result {
            self.report.errors.extend(errors.iter().map(|error| item.message(&error.field, &error.problem)));
            return false;
        }

        // Warnings about other kinds concern the teams and APIs that this node lacks.
        if let Some(origin) = item
            .origin
            .as_ref()
            .filter(|_| matches!(item.kind.declared_as, Some(ObjectKind::Api | ObjectKind::WorkloadIssuer)))
        {
            for warning in warnings {
                let field = warning.split([' ', ':']).next().unwrap_or_default();
                self.report.warnings.push(format!("{}: {item}: {warning}", origin.of(field)));
            }
        }
        true
    }

    fn write(&mut self, mut item: Item) -> Result<(), InvalidField> {
        declarations::normalize(&mut item)?;

        let written = self.substitutes.create_for(self.work.session(), &item).and_then(|()| self.work.persist(&item));
        match written {
            Ok(entry) if entry.fidelity().is_some() => Ok(()),
            Ok(entry) => Err(match &self.work.details().rejection {
                Some(rejection) => rejection.invalid_field(),
                None => {
                    InvalidField { field: "body".to_owned(), problem: entry.notes.last().cloned().unwrap_or_default() }
                }
            }),
            Err(error) => Err(InvalidField { field: "body".to_owned(), problem: error.to_string() }),
        }
    }

    fn tests(&mut self, api: &Item, is_valid: bool) -> Result<(), Unreachable> {
        let Some(tests) = api.body.get("tests").and_then(Value::as_array) else { return Ok(()) };
        if !is_valid {
            self.report.warnings.push(api.message("tests", "they run once the API has no errors"));
            return Ok(());
        }

        let path = format!("{}?_action=test", api.path());
        let reply = self.work.session().send("POST", &path, api.kind.version, Some(&json!({})))?;
        let Ok(TestResults { failures, warnings }) = TestResults::deserialize(&reply.json) else {
            self.report.errors.push(api.message("tests", &format!("cannot be run: {}", reply.message())));
            return Ok(());
        };

        for (index, test) in tests.iter().enumerate() {
            let message = |text: &str| api.message(&format!("tests[{index}]"), text);
            let [failure, warning] = [&failures, &warnings].map(|list| list.iter().find(|it| it.index == index));

            // A substitute lacks the groups and attributes of the real user, so its result would prove nothing.
            if let Some(user) = test["user"].as_str() {
                self.report.tests_not_run.push(message(&format!("needs the user {user}; `quorate plan` runs it")));
            } else if let Some(failure) = failure {
                self.report.errors.push(message(&failure.message));
            } else if let Some(skipped) = warning.filter(|warning| warning.check.is_null()) {
                self.report.tests_not_run.push(message(&skipped.message));
            } else {
                self.report.tests_passed += 1;
                self.report.warnings.extend(warning.map(|warning| message(&warning.message)));
            }
        }
        Ok(())
    }
}
