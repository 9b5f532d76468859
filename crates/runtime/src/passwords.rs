//! Hashes and verifies passwords (argon2id, RFC 9106) on a dedicated thread, so that the event loop
//! never waits for that.
//!
//! The event loop submits [`PasswordWork`] with a token. The result comes back through the loop's
//! inbox, as a [`PasswordDone`] with the same token.
//!
//! A hash is stored in the standard PHC string format, such as `$argon2id$v=19$m=19456,t=2,p=1$…`.
//! That includes the cost parameters, so they can be raised later, and old hashes still verify.
//!
//! The same password can be typed in several Unicode forms, such as "é" in one code point or two.
//! New hashes are of the normalised form, but older ones may be of another. So a check tries each
//! of the password's [`spellings`].

use std::io;
use std::sync::mpsc::{self, Receiver, SyncSender, TrySendError};
use std::thread;
use std::time::{Duration, Instant};

use argon2::password_hash::Error;
use argon2::password_hash::phc::PasswordHash;
use argon2::{Algorithm, Argon2, Params, PasswordHasher as _, PasswordVerifier as _, Version};
use chatty_core::id::ReadToken;
use chatty_core::io::{Input, PasswordDone, PasswordWork};
use chatty_core::types::password::spellings;
use chatty_core::types::secret::Secret;

use crate::inbox::{InboxEvent, InboxSender};
use crate::system::random;

/// The memory cost. With two passes it is OWASP's minimum for argon2id: about 30 ms on a server,
/// and too much memory for a GPU to try thousands at once.
const MEMORY_KIB: u32 = 19 * 1024;
/// The number of passes over the memory.
const PASSES: u32 = 2;
/// The number of threads that one hash can use. One leaves the other cores to the event loop and
/// the network.
const LANES: u32 = 1;
/// The most jobs that may wait: about two seconds of work on a server. More are refused as busy.
const WAITING_MAX: usize = 64;
/// Jobs that waited longer than this are refused, since clients time out soon after. Otherwise a
/// slow machine such as a Raspberry Pi would spend all its time on abandoned requests, and nobody
/// could sign in.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

/// An entry of the hashing thread's queue.
struct Job {
    queued_at: Instant,
    /// Identifies the job when its result is sent back.
    token: ReadToken,
    work: PasswordWork,
}

/// A handle to the hashing thread.
pub(crate) struct PasswordWorker {
    jobs: SyncSender<Job>,
    /// The event loop's inbox, for answering a job that cannot be queued.
    inbox: InboxSender,
}

impl PasswordWorker {
    /// Starts the hashing thread. The thread ends once this handle is dropped.
    pub(crate) fn start(inbox: &InboxSender) -> io::Result<Self> {
        let (jobs, queue) = mpsc::sync_channel(WAITING_MAX);
        let thread_inbox = inbox.clone();
        thread::Builder::new()
            .name("passwords".into())
            .spawn(move || run(&queue, &thread_inbox))?;
        Ok(Self { jobs, inbox: inbox.clone() })
    }

    /// Queues a job, without blocking. The inbox gets a result even if the job cannot be queued.
    pub(crate) fn submit(&self, token: ReadToken, work: PasswordWork) {
        let job = Job { queued_at: Instant::now(), token, work };
        let (token, done) = match self.jobs.try_send(job) {
            Ok(()) => return,
            Err(TrySendError::Full(job)) => (job.token, PasswordDone::Busy),
            Err(TrySendError::Disconnected(job)) => {
                (job.token, PasswordDone::Failed("the password hashing thread exited".into()))
            }
        };
        send_result(&self.inbox, token, done);
    }
}

/// The hashing thread's main loop.
fn run(jobs: &Receiver<Job>, inbox: &InboxSender) {
    while let Ok(Job { queued_at, token, work }) = jobs.recv() {
        let done = if queued_at.elapsed() > QUEUE_TIMEOUT {
            PasswordDone::Busy
        } else {
            execute(&work).unwrap_or_else(PasswordDone::Failed)
        };
        send_result(inbox, token, done);
    }
}

fn send_result(inbox: &InboxSender, token: ReadToken, done: PasswordDone) {
    inbox.send(InboxEvent::Input(Input::PasswordDone(token, done)));
}

/// Runs a job. The error reveals nothing about the password.
fn execute(work: &PasswordWork) -> Result<PasswordDone, String> {
    match work {
        PasswordWork::Hash(new) => Ok(PasswordDone::Hashed(hash(new)?)),
        // The user is unknown or has no password. Compute as many hashes as a wrong password takes,
        // so that the timing does not reveal this.
        PasswordWork::Check { given, hashes } if hashes.is_empty() => {
            for spelling in &spellings(given) {
                hash(spelling)?;
            }
            Ok(PasswordDone::Wrong)
        }
        PasswordWork::Check { given, hashes } => {
            for (index, stored) in hashes.iter().enumerate() {
                if verify(given, stored)? {
                    return Ok(PasswordDone::Matched(index));
                }
            }
            Ok(PasswordDone::Wrong)
        }
        PasswordWork::Change { given, hash: stored, new } => {
            if verify(given, stored)? {
                Ok(PasswordDone::Hashed(hash(new)?))
            } else {
                Ok(PasswordDone::Wrong)
            }
        }
    }
}

/// Hashes a password with a new random salt, and returns the PHC string.
fn hash(password: &Secret) -> Result<String, String> {
    let params = Params::new(MEMORY_KIB, PASSES, LANES, None).map_err(|error| error.to_string())?;
    let salt = random::bits128().map_err(|error| error.to_string())?.to_be_bytes();
    #[cfg(test)]
    tests::count_hash();
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let hash: Result<PasswordHash, Error> =
        argon2.hash_password_with_salt(password.reveal().as_bytes(), &salt);
    hash.map(|hash| hash.to_string()).map_err(|error| error.to_string())
}

/// Whether any spelling of a password matches a hash. The cost parameters are those in the hash.
fn verify(password: &Secret, hash: &str) -> Result<bool, String> {
    for spelling in spellings(password) {
        #[cfg(test)]
        tests::count_hash();
        match Argon2::default().verify_password(spelling.reveal().as_bytes(), hash) {
            Ok(()) => return Ok(true),
            Err(Error::PasswordInvalid) => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use crate::inbox::{Inbox, inbox};

    thread_local! {
        /// How many hashes this thread has computed.
        static HASHES: Cell<usize> = const { Cell::new(0) };
    }

    pub(super) fn count_hash() {
        HASHES.set(HASHES.get() + 1);
    }

    /// Waits for the next result, and returns it with the number of its token.
    async fn next_result(inbox: &mut Inbox) -> (u64, PasswordDone) {
        match inbox.next().await {
            (InboxEvent::Input(Input::PasswordDone(token, done)), _) => (token.0, done),
            _ => panic!("the inbox got something other than a password result"),
        }
    }

    #[tokio::test]
    async fn only_the_right_password_matches_its_hash() {
        let (sender, mut inbox) = inbox();
        let passwords = PasswordWorker::start(&sender).unwrap();
        let secret = Secret::new;
        passwords.submit(ReadToken(1), PasswordWork::Hash(secret("correct horse")));
        let (1, PasswordDone::Hashed(hash)) = next_result(&mut inbox).await else { panic!() };
        assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
        let hashes =
            vec!["$argon2id$v=19$m=8,t=1,p=1$c29tZXNhbHQ$AAAAAAAAAAAAAAAA".into(), hash.clone()];
        for (given, expected) in
            [("correct horse", PasswordDone::Matched(1)), ("Correct horse", PasswordDone::Wrong)]
        {
            let work = PasswordWork::Check { given: secret(given), hashes: hashes.clone() };
            passwords.submit(ReadToken(2), work);
            assert_eq!(next_result(&mut inbox).await, (2, expected));
        }
        let given = secret("wrong horse");
        let new = secret("battery staple");
        passwords.submit(ReadToken(3), PasswordWork::Change { given, hash, new });
        assert_eq!(next_result(&mut inbox).await, (3, PasswordDone::Wrong));
    }

    #[test]
    fn a_hash_from_before_normalisation_still_accepts_its_password() {
        let composed = "caf\u{e9} horse";
        let decomposed = "cafe\u{301} horse";
        let no_break = "cafe\u{a0}horse";
        for (hashed, typed, is_accepted) in [
            (composed, decomposed, true),
            (decomposed, composed, true),
            (no_break, no_break, true),
            (composed, "cafe horse", false),
        ] {
            let hash = hash(&Secret::new(hashed)).unwrap();
            assert_eq!(
                verify(&Secret::new(typed), &hash),
                Ok(is_accepted),
                "{hashed:?}, {typed:?}"
            );
        }
    }

    #[test]
    fn unknown_user_costs_as_many_hashes_as_a_wrong_password() {
        let stored = hash(&Secret::new("correct horse")).unwrap();
        for password in ["wrong horse", "caf\u{e9} horse"] {
            let [unknown, wrong] = [Vec::new(), vec![stored.clone()]].map(|hashes| {
                HASHES.set(0);
                let work = PasswordWork::Check { given: Secret::new(password), hashes };
                assert_eq!(execute(&work), Ok(PasswordDone::Wrong));
                HASHES.get()
            });
            assert!(wrong > 0);
            assert_eq!(unknown, wrong, "{password}");
        }
    }

    #[tokio::test]
    async fn full_queue_refuses_immediately() {
        let (sender, mut inbox) = inbox();
        let (jobs, _queue) = mpsc::sync_channel(1);
        let passwords = PasswordWorker { jobs, inbox: sender };
        for token in 1..=2 {
            passwords.submit(ReadToken(token), PasswordWork::Hash(Secret::new("correct horse")));
        }
        assert_eq!(next_result(&mut inbox).await, (2, PasswordDone::Busy));
    }

    #[tokio::test]
    async fn expired_job_is_not_hashed() {
        let (sender, mut inbox) = inbox();
        let (jobs, queue) = mpsc::sync_channel(1);
        let long_ago = Instant::now().checked_sub(2 * QUEUE_TIMEOUT).unwrap();
        let work = PasswordWork::Hash(Secret::new("correct horse"));
        jobs.send(Job { queued_at: long_ago, token: ReadToken(1), work }).unwrap();
        drop(jobs);
        run(&queue, &sender);
        assert_eq!(next_result(&mut inbox).await, (1, PasswordDone::Busy));
    }

    mod long {
        mod timing {
            use super::super::*;

            #[test]
            #[ignore = "long"]
            fn unknown_user_takes_as_long_as_a_wrong_password() {
                let stored = hash(&Secret::new("correct horse")).unwrap();
                let fastest_check = |hashes: Vec<String>| {
                    let work = PasswordWork::Check { given: Secret::new("wrong horse"), hashes };
                    let durations = (0..3).map(|_| {
                        let began = Instant::now();
                        assert_eq!(execute(&work), Ok(PasswordDone::Wrong));
                        began.elapsed()
                    });
                    durations.min().unwrap()
                };
                let unknown = fastest_check(Vec::new());
                let wrong = fastest_check(vec![stored]);
                assert!(
                    unknown * 2 > wrong,
                    "{unknown:?} for an unknown user, but {wrong:?} for a wrong password"
                );
            }
        }
    }
}
