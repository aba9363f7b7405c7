//! Model of a cluster with several Raft groups, between which realms move (ADR 50). No node works this way yet.
//!
//! Each group is taken to apply one message at a time, as the simulation of one group shows it to do. A realm is the real
//! replicated state, and moves as a real snapshot. Messages are lost, repeated and late, routes are out of date, clocks
//! differ, and the mover repeats any step at any time, as one does that has crashed.

use super::rng::Rng;
use crate::support::{replica::Replica, words};
use quorate_raft::{Batch, Command, DurationMs, Outcome, Proposal, ProposalId, Timestamp};
use std::collections::BTreeMap;

const GROUPS: u64 = 3;
const REALMS: u64 = 3;
const SEEDS: u64 = 8;
const STEPS: u64 = 2000;
const STEP_MS: u64 = 10;
const HOUR: DurationMs = DurationMs::from_secs(3600);

/// Rule of a move that a run leaves out, to show that it is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Without {
    /// The source takes no write once the copy is made.
    StoppingWrites,
    /// The source responds to no read once the copy is made.
    StoppingReads,
    /// A group remembers the number of each realm's last move, and rejects copies that are not newer.
    Numbers,
}

/// A realm in one group.
struct Held {
    /// Number of the move that brought it here.
    number: u64,
    is_stopped: bool,
    /// `None` once it has moved on.
    realm: Option<Replica>,
}

/// Entry of the directory.
#[derive(Clone, Copy)]
struct Place {
    group: u64,
    number: u64,
    moving_to: Option<u64>,
}

#[derive(Clone)]
enum Message {
    Issue(String, Proposal),
    Revoke(String, Proposal),
    Spend(String, Proposal),
    Read(String),
    /// To the source: stop serving, and send a copy to `to`.
    Stop {
        number: u64,
        to: u64,
    },
    /// To the target: serve this copy, and tell the directory.
    Install {
        number: u64,
        from: u64,
        copy: Box<Replica>,
    },
    /// To the directory: the realm is at the addressed group.
    Arrived {
        number: u64,
        from: u64,
    },
    /// To the source: delete the data.
    Delete {
        number: u64,
    },
}

/// Knowledge of the clients about a token.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Token {
    Issued,
    BeingRevoked,
    Revoked,
}

struct World {
    rng: Rng,
    without: Option<Without>,
    now: u64,
    /// Realms by group and realm.
    held: BTreeMap<(u64, u64), Held>,
    directory: Vec<Place>,
    /// Group of each realm, as the routers last saw it.
    routes: Vec<u64>,
    /// Group, realm and content of the messages that are under way.
    network: Vec<(u64, u64, Message)>,
    tokens: BTreeMap<(u64, String), Token>,
    spent: BTreeMap<(u64, String), ProposalId>,
    reads: u64,
}

impl World {
    fn new(seed: u64, without: Option<Without>) -> Self {
        let first = || Held { number: 0, is_stopped: false, realm: Some(Replica::default()) };
        Self {
            rng: Rng::new(seed),
            without,
            now: 1_800_000_000_000,
            held: (0..REALMS).map(|realm| ((0, realm), first())).collect(),
            directory: (0..REALMS).map(|_| Place { group: 0, number: 0, moving_to: None }).collect(),
            routes: (0..REALMS).map(|_| 0).collect(),
            network: Vec::new(),
            tokens: BTreeMap::new(),
            spent: BTreeMap::new(),
            reads: 0,
        }
    }

    fn run(&mut self) -> Result<(), String> {
        for step in 0..STEPS {
            self.now += STEP_MS;
            let realm = self.rng.within(0..REALMS);
            match self.rng.within(0..20) {
                0 => self.move_on(realm),
                1 | 2 => self.routes[realm as usize] = self.directory[realm as usize].group,
                3..10 => self.ask(realm, step),
                _ => self.deliver()?,
            }
        }
        Ok(())
    }

    /// Begins a move, or begins the unfinished one again.
    fn move_on(&mut self, realm: u64) {
        let place = &mut self.directory[realm as usize];
        let other = (place.group + self.rng.within(1..GROUPS)) % GROUPS;
        let to = *place.moving_to.get_or_insert(other);
        self.network.push((place.group, realm, Message::Stop { number: place.number, to }));
    }

    /// Sends a client's request.
    fn ask(&mut self, realm: u64, step: u64) {
        let (id, deadline) = (ProposalId(self.rng.id()), Timestamp(self.now) + DurationMs::from_secs(60));
        let proposal = |command: Command| Proposal { id, deadline, command };
        let known: Vec<_> = self.tokens.keys().filter(|(of, _)| *of == realm).map(|(_, name)| name.clone()).collect();
        let message = match (self.rng.within(0..8), self.rng.pick(&known).cloned()) {
            (0, Some(name)) => {
                let token = self.tokens.get_mut(&(realm, name.clone())).expect("known");
                if *token == Token::Issued {
                    *token = Token::BeingRevoked;
                }
                Message::Revoke(name.clone(), proposal(words::revoke(&name, &words::alpha(), "client")))
            }
            (1, _) => {
                let name = format!("s{}", step / 100);
                Message::Spend(name.clone(), proposal(words::spend(&name, deadline + HOUR)))
            }
            (2..7, Some(name)) => Message::Read(name),
            _ => {
                let name = format!("t{step}");
                Message::Issue(name.clone(), proposal(words::issue(&name, &words::alpha(), "client", HOUR)))
            }
        };
        self.network.push((self.routes[realm as usize], realm, message));
    }

    /// Loses or delivers any message. Some stay in the network, and arrive again.
    fn deliver(&mut self) -> Result<(), String> {
        if self.network.is_empty() {
            return Ok(());
        }
        let which = self.rng.within(0..self.network.len() as u64) as usize;
        let (group, realm, message) = self.network.swap_remove(which);
        if self.rng.per_mille(100) {
            // A client repeats its request at the group that it knows by then.
            let is_request = matches!(message, Message::Issue(..) | Message::Revoke(..) | Message::Spend(..));
            self.network.push((if is_request { self.routes[realm as usize] } else { group }, realm, message.clone()));
        }
        if self.rng.per_mille(50) { Ok(()) } else { self.receive(group, realm, message) }
    }

    /// Returns the realm if the group serves it.
    fn served(&mut self, group: u64, realm: u64, rule: Without) -> Option<&mut Replica> {
        let is_lax = self.without == Some(rule);
        self.held.get_mut(&(group, realm)).filter(|held| is_lax || !held.is_stopped)?.realm.as_mut()
    }

    fn write(&mut self, group: u64, realm: u64, proposal: Proposal) -> Option<Outcome> {
        let at = Timestamp(self.now + group * 4000);
        self.served(group, realm, Without::StoppingWrites)?.apply(Batch { at, proposals: vec![proposal] }).pop()
    }

    fn receive(&mut self, group: u64, realm: u64, message: Message) -> Result<(), String> {
        match message {
            Message::Issue(name, proposal) => {
                if let Some(Outcome::Issued { .. }) = self.write(group, realm, proposal) {
                    self.tokens.entry((realm, name)).or_insert(Token::Issued);
                }
            }
            Message::Revoke(name, proposal) => {
                if self.write(group, realm, proposal) == Some(Outcome::Done) {
                    self.tokens.insert((realm, name), Token::Revoked);
                }
            }
            Message::Spend(name, proposal) => {
                let id = proposal.id;
                if self.write(group, realm, proposal) == Some(Outcome::Done)
                    && *self.spent.entry((realm, name.clone())).or_insert(id) != id
                {
                    return Err(format!("G4: {name} was used twice"));
                }
            }
            Message::Read(name) => {
                let Some(served) = self.served(group, realm, Without::StoppingReads) else { return Ok(()) };
                let is_active =
                    served.state.grants.iter().any(|shard| shard.access().get(&words::hash(&name)).is_some());
                self.reads += 1;
                match (self.tokens[&(realm, name.clone())], is_active) {
                    (Token::Revoked, true) => return Err(format!("G3: {name} is active again")),
                    (Token::Issued, false) => return Err(format!("G1, G2: {name} is lost")),
                    _ => {}
                }
            }
            Message::Stop { number, to } => {
                if let Some(held) = self.held.get_mut(&(group, realm)).filter(|held| held.number == number)
                    && let Some(state) = &held.realm
                {
                    held.is_stopped = true;
                    let copy = Box::new(state.through_a_snapshot());
                    self.network.push((to, realm, Message::Install { number: number + 1, from: group, copy }));
                }
            }
            Message::Install { number, from, copy } => {
                let is_new = self.held.get(&(group, realm)).is_none_or(|held| held.number < number);
                if is_new || self.without == Some(Without::Numbers) {
                    self.held.insert((group, realm), Held { number, is_stopped: false, realm: Some(*copy) });
                }
                self.network.push((group, realm, Message::Arrived { number, from }));
            }
            Message::Arrived { number, from } => {
                if self.directory[realm as usize].number < number {
                    self.directory[realm as usize] = Place { group, number, moving_to: None };
                }
                self.network.push((from, realm, Message::Delete { number: number - 1 }));
            }
            Message::Delete { number } => {
                if let Some(held) = self.held.get_mut(&(group, realm)).filter(|held| held.number == number) {
                    held.realm = None;
                }
            }
        }
        Ok(())
    }
}

/// G1 to G4 hold for each realm while it moves between groups.
#[test]
fn realms_move_between_groups_and_lose_nothing() {
    let (mut moves, mut reads) = (0, 0);
    for seed in 0..super::number("SIM_SEEDS").unwrap_or(SEEDS) {
        let mut world = World::new(seed, None);
        assert_eq!(world.run(), Ok(()), "seed {seed}");
        moves += world.directory.iter().map(|place| place.number).sum::<u64>();
        reads += world.reads;
    }
    println!("{moves} moves, {reads} reads");
    assert!(moves > 5 * SEEDS && reads > 20 * SEEDS, "only {moves} moves and {reads} reads");
}

/// Each rule of a move is needed, and the checks notice when it is missing.
#[test]
fn no_rule_of_a_move_can_be_left_out() {
    for rule in [Without::StoppingWrites, Without::StoppingReads, Without::Numbers] {
        assert!((0..50 * SEEDS).any(|seed| World::new(seed, Some(rule)).run().is_err()), "{rule:?} is not needed");
    }
}
