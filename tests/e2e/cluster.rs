//! Real processes that are killed, paused, stopped, or run out of disk space: acknowledged changes must be kept (G1–G4,
//! G7).
//!
//! | file             | subject                                                                             |
//! |------------------|-------------------------------------------------------------------------------------|
//! | `administration` | two administrators at once; nodes lost between their writes                         |
//! | `alerts`         | each alert fires when its reason is caused                                          |
//! | `apis`           | withdrawal under concurrent checks while leaders die; usage of all nodes            |
//! | `backups`        | scheduled backups while leaders die and stores fail; the restore drill              |
//! | `ending_access`  | every way to end access, with a full disk and with a full memory budget             |
//! | `exchange`       | Alice lets Bob act for her; refusals, chains and revocation on every node           |
//! | `faults`         | leader, follower, all nodes killed; nodes paused; quorum lost; disk full or hanging |
//! | `inheritance`    | one write that affects many clients, or all tokens                                  |
//! | `lifecycle`      | graceful shutdown, second start on the same data, restart                           |
//! | `logout`         | a client is told of a logout                                                        |
//! | `logs`           | log messages in normal operation, after node failures and for wrong secrets         |
//! | `master_key`     | rotation of the master key while nodes are killed; backups of both keys             |
//! | `memory`         | quotas of users, clients and realms; budgets of the state and of anonymous callers  |
//! | `monitoring`     | nodes serve what alerts and dashboards ask for                                      |
//! | `registration`   | a client that registers, changes and deletes itself at different nodes              |
//! | `restore`        | restores with the right and the wrong master key; secrets that cannot be decrypted  |
//! | `sessions`       | sessions, quotas and failed attempts, written on one node, read on another          |
//! | `sick_disks`     | the state store hangs or fails; a snapshot is damaged                               |
//! | `signals`        | revocations reach a slow receiver, although follower and leader are killed          |
//! | `single_use`     | credentials that are sent to all nodes at once, before and during a failover        |
//! | `traces`         | one request through nodes, scripts and other servers, as a collector sees it        |
//! | `trials`         | a trial that is started at one node, and used through the others                    |
//! | `journeys`       | steps of one journey on different nodes, replays, leader crash                      |
//! | `chaos`          | random faults under random load; the history is checked                             |

mod administration;
mod alerts;
mod apis;
mod backups;
mod chaos;
mod ending_access;
mod exchange;
mod faults;
mod inheritance;
mod journeys;
mod lifecycle;
mod logout;
mod logs;
mod master_key;
mod memory;
mod monitoring;
mod party;
mod registration;
mod restore;
mod sessions;
mod sick_disks;
mod signals;
mod single_use;
mod stand_in;
mod state_store;
mod traces;
mod trials;
