//! Password hashing (argon2id, RFC 9106) on a dedicated thread, so that the event loop never waits
//! for it.
//!
//! A password is stored as a PHC string, which includes the parameters. They can be raised later,
//! and old hashes still verify.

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
/// The parallelism. The other core is left for the event loop and the network.
const LANES: u32 = 1;
/// The most passwords that wait: two seconds of work for a server. More are refused as busy.
const WAITING_MAX: usize = 64;
/// Jobs that waited longer than this are refused, since clients time out soon after. Otherwise a
/// slow machine such as a Raspberry Pi would spend all its time on abandoned requests, and nobody
/// could sign in.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

/// When the job was queued, its token and the work.
type Job = (Instant, ReadToken, PasswordWork);

/// A handle to the hashing thread.
pub(crate) struct PasswordWorker {
    jobs: SyncSender<Job>,
    inbox: InboxSender,
}

impl PasswordWorker {
    /// Starts the thread. It ends when this is dropped.
    pub(crate) fn start(inbox: &InboxSender) -> io::Result<Self> {
        let (jobs, to_do) = mpsc::sync_channel(WAITING_MAX);
        let answers = inbox.clone();
        thread::Builder::new().name("passwords".into()).spawn(move || run(&to_do, &answers))?;
        Ok(Self { jobs, inbox: inbox.clone() })
    }

    /// Queues a job. `PasswordDone` follows.
    pub(crate) fn submit(&self, token: ReadToken, work: PasswordWork) {
        let (token, done) = match self.jobs.try_send((Instant::now(), token, work)) {
            Ok(()) => return,
            Err(TrySendError::Full((_, token, _))) => (token, PasswordDone::Busy),
            Err(TrySendError::Disconnected((_, token, _))) => {
                (token, PasswordDone::Failed("the password hashing thread exited".into()))
            }
        };
        send_result(&self.inbox, token, done);
    }
}

fn run(jobs: &Receiver<Job>, inbox: &InboxSender) {
    while let Ok((since, token, work)) = jobs.recv() {
        let done = if since.elapsed() > QUEUE_TIMEOUT {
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
        // The name has no password. Hash anyway, so that the timing does not reveal that.
        PasswordWork::Check { given, hashes } if hashes.is_empty() => {
            spellings(given).iter().try_for_each(|spelling| hash(spelling).map(drop))?;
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
        PasswordWork::Change { given, hash: stored, new } => match verify(given, stored)? {
            true => Ok(PasswordDone::Hashed(hash(new)?)),
            false => Ok(PasswordDone::Wrong),
        },
    }
}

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

/// Whether a password matches a hash.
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

    async fn done(inbox: &mut Inbox) -> (u64, PasswordDone) {
        match inbox.next().await {
            (InboxEvent::Input(Input::PasswordDone(token, done)), _) => (token.0, done),
            _ => panic!("something else happened"),
        }
    }

    #[tokio::test]
    async fn only_the_right_password_matches_its_hash() {
        let (sender, mut inbox) = inbox();
        let passwords = PasswordWorker::start(&sender).unwrap();
        let secret = Secret::new;
        passwords.submit(ReadToken(1), PasswordWork::Hash(secret("correct horse")));
        let (1, PasswordDone::Hashed(hash)) = done(&mut inbox).await else { panic!() };
        assert!(hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{hash}");
        let hashes =
            vec!["$argon2id$v=19$m=8,t=1,p=1$c29tZXNhbHQ$AAAAAAAAAAAAAAAA".into(), hash.clone()];
        for (given, known) in
            [("correct horse", PasswordDone::Matched(1)), ("Correct horse", PasswordDone::Wrong)]
        {
            let work = PasswordWork::Check { given: secret(given), hashes: hashes.clone() };
            passwords.submit(ReadToken(2), work);
            assert_eq!(done(&mut inbox).await, (2, known));
        }
        let given = secret("wrong horse");
        let new = secret("battery staple");
        passwords.submit(ReadToken(3), PasswordWork::Change { given, hash, new });
        assert_eq!(done(&mut inbox).await, (3, PasswordDone::Wrong));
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
        let (jobs, _to_do) = mpsc::sync_channel(1);
        let passwords = PasswordWorker { jobs, inbox: sender };
        for token in 1..=2 {
            passwords.submit(ReadToken(token), PasswordWork::Hash(Secret::new("correct horse")));
        }
        assert_eq!(done(&mut inbox).await, (2, PasswordDone::Busy));
    }

    #[tokio::test]
    async fn expired_job_is_not_hashed() {
        let (sender, mut inbox) = inbox();
        let (jobs, to_do) = mpsc::sync_channel(1);
        let long_ago = Instant::now().checked_sub(2 * QUEUE_TIMEOUT).unwrap();
        let work = PasswordWork::Hash(Secret::new("correct horse"));
        jobs.send((long_ago, ReadToken(1), work)).unwrap();
        drop(jobs);
        run(&to_do, &sender);
        assert_eq!(done(&mut inbox).await, (1, PasswordDone::Busy));
    }

    mod long {
        mod timing {
            use super::super::*;

            #[test]
            #[ignore = "long"]
            fn unknown_user_takes_as_long_as_a_wrong_password() {
                let stored = hash(&Secret::new("correct horse")).unwrap();
                let takes = |hashes: Vec<String>| {
                    let work = PasswordWork::Check { given: Secret::new("wrong horse"), hashes };
                    let took = (0..3).map(|_| {
                        let began = Instant::now();
                        assert_eq!(execute(&work), Ok(PasswordDone::Wrong));
                        began.elapsed()
                    });
                    took.min().unwrap()
                };
                let nobody = takes(Vec::new());
                let wrong = takes(vec![stored]);
                assert!(nobody * 2 > wrong, "{nobody:?}, and {wrong:?} for a wrong one");
            }
        }
    }
}
