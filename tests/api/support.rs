//! Fixtures of the request tests.

pub(crate) mod journeys;
pub(crate) mod provider;
pub(crate) mod rest;
