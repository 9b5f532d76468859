//! Translates between IRC and chatty sessions.
