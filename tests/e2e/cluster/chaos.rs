//! Random faults under random load. Every request and its response is recorded with its times, and the history is
//! checked:
//!
//! - A token that was acknowledged is active in every response until a revocation of it is *sent*.
//! - After a revocation is *acknowledged*, no later introspection returns "active".
//! - After one "inactive", a token is never "active" again.
//!
//! `CHAOS_SECONDS` sets the duration (12 by default), and `TEST_SEED` selects the faults and requests.

use crate::harness::{self, Cluster, PATIENCE};
use serde_json::json;
use std::{cell::RefCell, rc::Rc, time::Duration};

/// Random number generator with a seed, so that a run can be repeated.
struct Dice(u64);

impl Dice {
    fn roll(&mut self, sides: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        (z ^ (z >> 31)) % sides
    }
}

#[derive(Default)]
struct Token {
    text: String,
    revocation_sent: bool,
    revocation_acknowledged: bool,
    seen_inactive: bool,
}

#[derive(Default)]
struct History {
    tokens: Vec<Rc<RefCell<Token>>>,
    answers: usize,
    violations: Vec<String>,
    have_faults_ended: bool,
}

impl History {
    fn is_conclusive(&self) -> bool {
        self.tokens.len() > 20 && self.answers > 50
    }
}

async fn client(cluster: Rc<RefCell<Cluster>>, history: Rc<RefCell<History>>, mut dice: Dice) {
    while !history.borrow().have_faults_ended {
        // A dead node refuses connections at once, so a loop without a pause would spin.
        tokio::time::sleep(Duration::from_millis(dice.roll(40))).await;

        let node = dice.roll(3) as usize;
        let known = history.borrow().tokens.len() as u64;
        // Separate handle for each request, so that the cluster is not borrowed across an `await`.
        let ask = cluster.borrow().outside();
        match if known < 5 { 0 } else { dice.roll(10) } {
            0..3 => {
                if let Ok(text) = ask.issue(node, "svc").await {
                    history.borrow_mut().tokens.push(Rc::new(RefCell::new(Token { text, ..Token::default() })));
                }
            }
            3 => {
                let token = history.borrow().tokens[dice.roll(known) as usize].clone();
                token.borrow_mut().revocation_sent = true;
                let text = token.borrow().text.clone();
                if ask.revoke(node, "svc", &text).await.is_ok() {
                    token.borrow_mut().revocation_acknowledged = true;
                }
            }
            _ => {
                let token = history.borrow().tokens[dice.roll(known) as usize].clone();
                let (text, gone, inactive) = {
                    let token = token.borrow();
                    (token.text.clone(), token.revocation_acknowledged, token.seen_inactive)
                };
                let Ok(active) = ask.is_active(node, "svc", &text).await else { continue };
                let mut token = token.borrow_mut();
                let mut history = history.borrow_mut();
                history.answers += 1;
                if active && gone {
                    history.violations.push(format!("node {node} told a revoked token active"));
                }
                if active && inactive {
                    history.violations.push(format!("node {node}: inactive, then active again"));
                }
                if !active && !token.revocation_sent {
                    history.violations.push(format!("node {node} lost an acknowledged token"));
                }
                token.seen_inactive |= !active;
            }
        }
    }
}

/// Goal: no acknowledged token is lost and no revoked one becomes active, while nodes are killed, paused and restarted.
#[actix_web::test]
async fn random_faults_break_no_promise() {
    let seconds = std::env::var("CHAOS_SECONDS").ok().and_then(|text| text.parse().ok()).unwrap_or(12);
    let seed = harness::seed();
    println!("TEST_SEED={seed}");
    let cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let cluster = Rc::new(RefCell::new(cluster));
    let history = Rc::new(RefCell::new(History::default()));
    let clients: Vec<_> = (0..8)
        .map(|n| actix_web::rt::spawn(client(cluster.clone(), history.clone(), Dice(seed ^ (n << 32)))))
        .collect();

    let mut dice = Dice(seed);
    let mut planned = Duration::ZERO;
    let duration = Duration::from_secs(seconds);

    // A slow machine gets the same faults, and further ones until enough requests have succeeded.
    while planned < duration || !history.borrow().is_conclusive() {
        assert!(planned < duration + PATIENCE, "too little happened to prove anything");

        let victim = dice.roll(3) as usize;
        let pause = Duration::from_millis(100 + dice.roll(1500));
        if dice.roll(2) == 0 {
            cluster.borrow_mut().nodes[victim].kill();
            tokio::time::sleep(pause).await;
            cluster.borrow_mut().nodes[victim].start();
        } else {
            cluster.borrow().nodes[victim].pause();
            tokio::time::sleep(pause).await;
            cluster.borrow().nodes[victim].resume();
        }

        let recovery = Duration::from_millis(300 + dice.roll(1500));
        tokio::time::sleep(recovery).await;
        planned += pause + recovery;
    }

    history.borrow_mut().have_faults_ended = true;
    for client in clients {
        client.await.expect("a client");
    }
    let mut cluster = Rc::into_inner(cluster).expect("all clients are gone").into_inner();
    cluster.all_ready().await;
    let history = history.take();
    assert!(history.violations.is_empty(), "TEST_SEED={seed}: {:#?}", history.violations);
    for token in &history.tokens {
        let token = token.take();
        for n in 0..3 {
            let active = cluster.is_active(n, "svc", &token.text).await;
            if !token.revocation_sent {
                assert_eq!(active, Ok(true), "TEST_SEED={seed}: lost");
            }
            if token.revocation_acknowledged || token.seen_inactive {
                assert_eq!(active, Ok(false), "TEST_SEED={seed}: back from the dead");
            }
        }
    }
    println!("{} tokens, {} answers checked", history.tokens.len(), history.answers);
}
