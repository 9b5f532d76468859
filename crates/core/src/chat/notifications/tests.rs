//! Tests of alerts and pushes.

mod alerts;
mod push;
mod reach;
