//! Logins: whether the evidence of a [`dialogue`](super::dialogue) justifies its result, and what the login changes.

use super::{
    Driver, Outcome, Stop,
    dialogue::{Ending, Journey, spelled},
};
use crate::{
    model::{
        held::{Evidence, HeldId, Kind, Origin, Proofs},
        ops::{Code, Login, LoginAge, Password, Spelling, Upstream, Way},
        person::{Creator, Link, LinkMfa, Person, Serial, Standing},
        spec,
        verdict::{
            Invariant::{Identity, Safety},
            SLACK,
            Verdict::{self, May, Must},
        },
        words::{Client, MINUTE, Name, Source},
    },
    support::Response,
};

const LOGIN_WORKS: &str = "a user who answers everything correctly can sign in";

/// Links that one user gets in an hour.
const MAX_LINKS: u32 = 5;

impl Driver {
    /// Runs a login, with further `parameters` for `authenticate`. Returns the new session.
    pub(super) async fn sign_in(&mut self, login: Login, parameters: &str) -> Outcome<Option<HeldId>> {
        let Some(login) = self.practicable(login) else { return Ok(None) };
        let upgrades = login.upgrade.and_then(|it| self.pick(it.session, |held| held.kind == Kind::Session));
        let is_forced = upgrades.is_some() && login.upgrade.is_some_and(|it| it.is_forced);
        self.tell(describe(login));

        let mut query = vec![self.stage.parameters_of(login.way).await, parameters.to_owned()];
        query.extend(login.asks_for_mfa.then(|| "mfa=true".to_owned()));
        query.extend(is_forced.then(|| "ForceAuth=true".to_owned()));
        query.retain(|part| !part.is_empty());
        if let Some(session) = upgrades {
            self.add(&format!(
                "The request has {}{}.",
                self.label(session),
                if is_forced { " and ForceAuth" } else { "" }
            ));
        }

        if let Way::Reset(address) | Way::Registration(_, address) = login.way {
            *self.world.links_requested.entry(address).or_default() += 1;
        }
        self.stage.new_mails().await;

        let mut journey = Journey::new(login, query.join("&"));
        journey.upgrades = upgrades;
        let ending = self.converse(&mut journey).await?;
        self.conclude(journey, ending).await
    }

    /// Returns a login whose effects the model can follow; `None` to skip it.
    fn practicable(&self, login: Login) -> Option<Login> {
        let person = |name: Name| self.world.named(name).map(|person| &self.world[person]);
        let alone = Login { upgrade: None, ..login };
        let only_link = person(login.name).filter(|it| it.password.is_none()).and_then(|it| it.link);

        match login.way {
            // A code verifies an unverified address, which the model follows only for the link.
            Way::MailedCode(first) => [first, login.name]
                .into_iter()
                .all(|it| person(it).is_some_and(|it| it.verified_address().is_some()))
                .then_some(alone),
            // These write before their end, so they must not stop halfway.
            Way::Link(_) => {
                person(login.name)?.link.is_none().then_some(Login { code: Code::Right, pauses: false, ..alone })
            }
            Way::Registration(Spelling::LookAlike, _) => person(login.name).map(|_| alone),
            Way::Registration(Spelling::OfClient, _) => self.world.clients.contains_key(&Client::Web).then_some(alone),
            // A user without a password goes to the provider instead.
            Way::Chain | Way::Module | Way::Remembered if login.password == Password::Right && only_link.is_some() => {
                let upstream = Upstream::new(LoginAge::Fresh, false);
                Some(Login { name: only_link?.account.name, way: Way::Provider(upstream), ..login })
            }
            Way::Registration(..) | Way::Reset(_) | Way::Remembered => Some(alone),
            Way::Chain | Way::Module | Way::Journey | Way::Enrolment | Way::CodeOnly | Way::Provider(_) => Some(login),
        }
    }

    /// Goes on with a journey that has paused. A finished one is sent again.
    pub(super) async fn resume(&mut self, id: HeldId) -> Outcome {
        let held = &self.world.held[id];
        let mut journey = self.journeys[&id].clone();
        journey.standing = journey.standing.and(spec::is_alive(&self.world, held));

        let has_link = held.origin == Origin::Link;
        self.tell(format!(
            "The user {} {}.",
            if has_link { "opens the link of" } else { "goes on with" },
            self.label(id)
        ));
        if has_link {
            journey.proofs.mailbox = Some(self.world.now);
        }

        let unanswered = if has_link { None } else { self.answer_step(&mut journey).await };
        let ending = match unanswered {
            Some(ending) => ending,
            None => {
                self.world.held[id].is_spent = true;
                self.converse(&mut journey).await?
            }
        };
        self.conclude(journey, ending).await.map(drop)
    }

    /// A persistent cookie stands for the first factor of the login that set it, and has that login's time.
    pub(super) async fn sign_in_by_cookie(&mut self, id: HeldId) -> Outcome {
        let held = self.world.held[id].clone();
        let Evidence { person, proofs, .. } = held.evidence.expect("a cookie has a user");
        self.tell(format!("The user signs in with {}.", self.label(id)));

        let login = Login::honest(self.world[person].name, Way::Remembered);
        let mut journey = Journey::new(login, self.stage.parameters_of(login.way).await);
        journey.cookie = Some(held.text.clone());
        journey.person = Some(person);
        journey.proofs = Proofs { cookie: proofs.latest(), earliest: proofs.earliest, ..Proofs::default() };
        journey.standing = spec::is_alive(&self.world, &held);

        let ending = self.converse(&mut journey).await?;
        self.conclude(journey, ending).await.map(drop)
    }

    async fn conclude(&mut self, journey: Journey, ending: Ending) -> Outcome<Option<HeldId>> {
        match ending {
            Ending::Session(response) => return self.accept_session(journey, &response).await,
            Ending::Paused { has_link } => self.keep_journey(journey, has_link),
            Ending::Rejected(response) => {
                let verdict = self.should_succeed(&journey);
                self.judge_by(verdict, false, LOGIN_WORKS, &response)?;
                self.note_failure(&journey, verdict)?;
            }
            Ending::GivenUp => {
                self.add("The user cannot answer, and gives up.");
                let verdict = self.should_succeed(&journey);
                self.check(verdict, false, LOGIN_WORKS, |_| format!("The journey asks {}", journey.body["callbacks"]))?;
                self.note_failure(&journey, verdict)?;
            }
        }
        Ok(None)
    }

    fn keep_journey(&mut self, journey: Journey, has_link: bool) {
        let evidence = journey.person.map(|person| Evidence::new(person, journey.proofs));
        let origin = if has_link { Origin::Link } else { Origin::Journey };
        let id = self.world.hold(Kind::Journey, origin, "", evidence, None);

        self.add(&format!("The user pauses{}.", if has_link { " before opening the link" } else { "" }));
        self.add_result(id);
        self.journeys.insert(id, journey);
    }

    /// Follows what a journey without a session may have left behind.
    fn note_failure(&mut self, journey: &Journey, verdict: Verdict) -> Outcome {
        let was_at_provider = journey.proofs.upstream.is_some();
        let may_have_written = journey.new_factor.is_some()
            || (journey.new_password.is_some() && journey.proofs.mailbox.is_some())
            || (was_at_provider && (journey.person.is_none() || matches!(journey.login.way, Way::Link(_))));
        if journey.has_linked || (may_have_written && journey.is_honest && !verdict.is_never()) {
            return Err(Stop::LostTrack);
        }

        // The manual does not say whether MFA at the provider makes a link a factor if the login then fails.
        let link = journey.person.and_then(|person| self.world[person].link);
        if journey.proofs.upstream_mfa.is_some()
            && link.is_some_and(|link| link.is_by_user && link.mfa != LinkMfa::Verified)
        {
            return Err(Stop::LostTrack);
        }

        // Wrong answers were counted when they were given. A failure can also count for a name that is taken.
        if let Some(person) = journey.person.or(self.world.named(journey.login.name)).filter(|_| journey.is_honest) {
            self.world.count_failure(person);
        }
        Ok(())
    }

    /// Whether a journey has to end with a session, given that the user answered whatever it asked.
    fn should_succeed(&self, journey: &Journey) -> Verdict {
        let has_room = journey.person.map_or(Must, |person| spec::has_room(&self.world, person, None));
        let has_links_left = match journey.login.way {
            Way::Reset(address) | Way::Registration(_, address) => self.world.links_requested[&address] <= MAX_LINKS,
            _ => true,
        };
        // The upgraded session may be another user's, or may have ended.
        let can_upgrade = journey
            .upgrades
            .map(|id| &self.world.held[id])
            .is_none_or(|session| session.person() == journey.person && spec::is_alive(&self.world, session) == Must);
        // A link to a trusted provider takes the place of an enrolment, also one that this journey has just written.
        let is_newly_trusted = self.world.trusts_provider_mfa
            && journey.proofs.upstream.is_some()
            && journey.proofs.upstream_mfa.is_none();
        let can_enrol =
            !is_newly_trusted && journey.person.is_none_or(|person| !spec::has_trusted_link(&self.world, person));

        let is_plain = journey.is_honest && has_links_left && can_upgrade && can_enrol;
        self.may_succeed(journey).and(has_room).and(Verdict::certain_if(is_plain))
    }

    /// Whether the account and the way allow a session, apart from the proofs.
    fn may_succeed(&self, journey: &Journey) -> Verdict {
        let world = &self.world;
        let name = journey.login.name;
        let is_linkable = |upstream_name: Name| {
            let account = world.account(upstream_name);
            Verdict::certain_if(world.linked_at.get(&account).is_none_or(|at| at + 2 * MINUTE + SLACK < world.now))
        };

        let by_way = match (journey.login.way, journey.person.map(|person| &world[person])) {
            (Way::Registration(Spelling::Plain, address), _) => {
                spec::may_register(world, name).and(Verdict::certain_if(world.owner_of(address).is_none()))
            }
            (Way::Registration(..), _) => Identity.forbids("the name can be taken for another identity"),
            (Way::Provider(_), None) => spec::may_register(world, name).and(is_linkable(name)),
            (_, None) => Safety.forbids("there is no such user"),
            (Way::Provider(_), Some(person)) => Verdict::certain_if(person.link.is_some()),
            (Way::Link(account), Some(person)) if person.link.is_none() => is_linkable(account),
            (Way::CodeOnly, Some(person)) if journey.upgrades.is_none() => {
                Safety.requires(person.factor.is_some(), "the user has no authenticator app")
            }
            (Way::CodeOnly, Some(_)) => May,
            (Way::Reset(_), Some(_)) => journey.person.map_or(Must, |person| spec::may_reset_password(world, person)),
            (_, Some(_)) => Must,
        };

        let by_account = journey.person.map_or(Must, |person| spec::is_unblocked(world, person));
        let by_manager = match journey.person.filter(|person| spec::signs_in_upstream(world, *person)) {
            None => Must,
            Some(person) if journey.is_at_provider() => {
                Verdict::certain_if(world[person].link.is_some_and(|link| !link.is_by_user))
            }
            Some(_) if journey.upgrades.is_some() => May,
            Some(_) => Safety.forbids("the account signs in only at the provider"),
        };
        journey.standing.and(by_way).and(by_account).and(by_manager)
    }

    /// Returns the proofs of a journey, with those of the session that it upgrades.
    fn all_proofs(&self, journey: &Journey) -> Proofs {
        let upgraded = journey.upgrades.map(|id| &self.world.held[id]);
        let upgraded = upgraded.filter(|session| !spec::is_alive(&self.world, session).is_never());

        let inherited = upgraded.and_then(|session| session.evidence).filter(|it| Some(it.person) == journey.person);
        inherited.map_or(journey.proofs, |inherited| journey.proofs.with(inherited.proofs))
    }

    /// Whether the proofs are enough for what the journey has written.
    fn may_write(&self, journey: &Journey, evidence: &Evidence) -> Verdict {
        let proofs = evidence.proofs;
        match journey.login.way {
            Way::Reset(_) if spec::is_enrolled(&self.world, evidence.person) => Safety.requires(
                proofs.device.or(proofs.upstream_mfa).is_some(),
                "a reset needs the second factor of an enrolled user",
            ),
            Way::Link(_) if self.world[evidence.person].link.is_none() => {
                let by_password = Safety.requires(proofs.password.is_some(), "a link needs the password");
                by_password.and(spec::may_change_credentials(&self.world, evidence))
            }
            _ if journey.new_factor.is_some() => spec::may_change_credentials(&self.world, evidence),
            _ => Must,
        }
    }

    async fn accept_session(&mut self, mut journey: Journey, response: &Response) -> Outcome<Option<HeldId>> {
        let token = response.field("tokenId");
        if let Some(session) =
            journey.upgrades.filter(|_| journey.proofs == Proofs::default() && journey.person.is_none())
        {
            self.add("The server finds the session good enough.");
            let verdict = spec::is_active(&self.world, &self.world.held[session]);
            return self.judge(verdict, LOGIN_WORKS, response).map(|_| None);
        }

        self.add(&format!("Proofs: {}.", journey.proofs.describe()));
        if let Some(user) = journey.person.map(|it| self.world[it].name).filter(|user| *user != journey.login.name) {
            self.add(&format!("The user is {user}."));
        }

        self.judge(self.may_succeed(&journey), LOGIN_WORKS, response)?;
        let person = match journey.person {
            Some(person) => person,
            None => self.add_newcomer(&journey).await?,
        };
        journey.person = Some(person);

        let mut evidence = Evidence::new(person, self.all_proofs(&journey));
        let has_proof = Safety.requires(evidence.proofs.latest().is_some(), "the user has proved nothing");
        self.judge(has_proof.and(self.may_write(&journey, &evidence)), LOGIN_WORKS, response)?;

        self.apply_writes(&journey, &mut evidence).await?;
        self.judge(spec::meets_mfa_policy(&self.world, &evidence), LOGIN_WORKS, response)?;
        if let Some(former) = journey.upgrades {
            self.world.demote(May, |held| held.original == former);
        }
        if token.is_empty() {
            return Ok(None);
        }

        let origin = match journey.login.way {
            _ if journey.cookie.is_some() => Origin::Cookie,
            Way::Provider(_) | Way::Link(_) => Origin::ProviderLogin,
            _ => Origin::Login,
        };
        if let Some(cookie) = persistent_cookie(response).filter(|_| journey.cookie.is_none()) {
            let id = self.world.hold(Kind::Cookie, Origin::Cookie, &cookie, Some(evidence), None);
            self.add_result(id);
        }
        let session = self.world.hold(Kind::Session, origin, &token, Some(evidence), None);
        self.add_result(session);
        Ok(Some(session))
    }

    async fn add_newcomer(&mut self, journey: &Journey) -> Outcome<Serial> {
        let name = journey.login.name;
        let creator = if journey.is_at_provider() { Creator::Provider } else { Creator::Registration };
        self.add("That creates the user.");

        let person = self.world.add_person(Person::new(name, creator, journey.new_password.clone()));
        if creator == Creator::Provider {
            self.link(person, Link::new(self.world.account(name), false));
        }
        if let Way::Provider(Upstream { address: Some(address), .. }) = journey.login.way {
            self.vouch_for(person, address).await?;
            if let Some(mail) = self.world[person].mail.as_mut().filter(|mail| mail.is_verified) {
                mail.source = Some(Source::Provider);
            }
        }
        Ok(person)
    }

    fn link(&mut self, person: Serial, link: Link) {
        self.world[person].link = Some(link);
        self.world.linked_at.insert(link.account, self.world.now);
    }

    async fn apply_writes(&mut self, journey: &Journey, evidence: &mut Evidence) -> Outcome {
        let person = evidence.person;
        self.world[person]
            .blocks
            .retain(|source, standing| (*source, *standing) != (Source::Lockout, Standing::Possible));

        if let Some(link) = self.world[person].link.as_mut().filter(|_| journey.proofs.upstream_mfa.is_some()) {
            link.mfa = LinkMfa::Verified;
        }

        // The manual does not say whether a mail verifies an address again whose source has ended since it was sent.
        let has_lost_address = self.world[person].mail.is_some_and(|mail| !mail.is_verified);
        if has_lost_address && journey.proofs.mailbox.is_some() {
            return Err(Stop::LostTrack);
        }

        match journey.login.way {
            Way::Registration(_, address) => self.vouch_for(person, address).await?,
            Way::Reset(_) => self.world.set_password(person, journey.new_password.clone()),
            Way::Link(account) if self.world[person].link.is_none() => {
                self.link(person, Link::new(self.world.account(account), true))
            }
            _ => {}
        }

        if journey.is_at_provider() && self.world[person].link.is_some() {
            self.world[person].has_unconfirmed_groups = true;
            self.world.follow_provider(person, journey.upstream_groups.as_ref());
        }

        if let Some((secret, true)) = &journey.new_factor {
            self.add("The user enrols an authenticator app.");
            self.world.set_factor(person, Some(secret.clone()));
            evidence.proofs.device = evidence.proofs.at(self.world.now);
        }
        Ok(())
    }
}

fn persistent_cookie(response: &Response) -> Option<String> {
    let mut cookies = response.headers.get_all("Set-Cookie").filter_map(|line| line.to_str().ok()?.split(';').next());
    cookies.find(|cookie| cookie.starts_with("session-jwt=")).map(str::to_owned)
}

fn describe(Login { name, way, password, code, asks_for_mfa, .. }: Login) -> String {
    let what = match way {
        Way::Chain => format!("signs in with {password}"),
        Way::Module => format!("signs in at the module DataStore with {password}"),
        Way::Journey => format!("signs in with {password}, in a journey that then asks for a confirmation"),
        Way::Remembered => format!("signs in with {password}, and asks to be remembered"),
        Way::Enrolment => format!("signs in with {password}, and asks to enrol an app"),
        Way::CodeOnly if password == Password::Right => {
            "signs in at a journey with only the name and a code".to_owned()
        }
        Way::CodeOnly => "signs in at a journey with only the name and a code, without knowing the password".to_owned(),
        Way::MailedCode(first) => {
            format!("types the name {first} and a wrong mailed code, then the own name and the new code")
        }
        Way::Provider(it) => {
            let with_mfa = if it.has_mfa { " with MFA" } else { "" };
            let incomplete = if it.is_incomplete { " and too many groups to send them" } else { "" };
            let verified = it.address.map(|address| format!(", and has verified {address}")).unwrap_or_default();
            format!("signs in at the provider, which has {}{with_mfa}{incomplete}{verified}", it.age)
        }
        Way::Link(account) => format!("signs in at the provider as {account}, and links that account with {password}"),
        Way::Reset(address) => {
            return format!("The reader of the mailbox {address} resets the password{}.", with_code(code));
        }
        Way::Registration(spelling, address) => {
            return format!("An anonymous caller registers as {} with the address {address}.", spelled(spelling, name));
        }
    };
    format!("{name} {what}{}{}.", if asks_for_mfa { ", at a login that asks for MFA" } else { "" }, with_code(code))
}

fn with_code(code: Code) -> String {
    match code {
        Code::Right => String::new(),
        Code::GivesUp => ", without the app".to_owned(),
        Code::Wrong { times, then_right: false } => format!(", and types {times} wrong code(s)"),
        Code::Wrong { times, then_right: true } => format!(", and types {times} wrong code(s) and then the right one"),
    }
}
