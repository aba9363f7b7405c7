//! Black-box tests, which start the binary. They are one executable because Cargo runs executables one after another:
//! here, tests that wait for elections and timeouts overlap with tests that compute.

mod cli;
mod cluster;
mod connections;
#[path = "../harness/mod.rs"]
mod harness;
mod manual;
mod oauth2;
