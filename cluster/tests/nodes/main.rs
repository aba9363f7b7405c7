//! Tests with up to five real nodes, in normal operation and during faults.

mod backup;
mod clocks;
mod digests;
mod failover;
mod harness;
mod images;
mod lanes;
mod levels;
mod membership;
mod security;
mod together;
mod turnover;
mod volumes;
