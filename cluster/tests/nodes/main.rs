//! Tests with up to five real nodes, in normal operation and during faults.

mod backup;
mod clocks;
mod failover;
mod harness;
mod images;
mod lanes;
mod membership;
mod security;
mod together;
mod turnover;
mod volumes;
