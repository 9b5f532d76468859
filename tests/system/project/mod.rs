//! Documentation, packaging and compatibility with earlier releases.

mod compatibility;
mod docs;
mod package;
mod readme_walkthrough;
