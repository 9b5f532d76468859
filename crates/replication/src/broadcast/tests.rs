//! Tests of one server's broadcast layer, which check its complete output for each input.

mod acks;
mod digests;
mod feeds;
mod forks;
mod lossy;
mod push;
mod receive;
mod repair;
mod serve;
mod disk_health;
mod cache;
mod untimed;
mod harness;
