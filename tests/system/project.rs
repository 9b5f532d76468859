//! Documentation, packaging and compatibility with earlier releases.

mod arm64;
mod compatibility;
mod docs;
mod package;
mod readme_walkthrough;
