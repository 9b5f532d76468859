//! Asks all servers the same question, for `status` and `health`.
//!
//! The queries run at once, so that dead servers don't add up to a long wait. On a slow link they
//! crowd each other out, so a timeout among them doesn't prove that the server is silent. Only a
//! query that has the link to itself can show that.

use std::time::Duration;

use tokio::time::Instant;

/// How long a server may be silent while all are asked at once.
pub const TIMEOUT: Duration = Duration::from_millis(2500);
/// The timeout of the one query that is repeated if no server has answered. It is short, because a
/// user who is offline waits this long.
const LAST_TRY_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a query has failed.
#[derive(Debug, PartialEq, Eq)]
pub struct NoAnswer {
    /// The text for the user.
    pub reason: String,
    /// Whether the query used up its time, so that a slow link may be the cause.
    pub is_timeout: bool,
}

/// Awaits a query whose timeout is `limit`, and notes whether a failure took that long.
pub async fn timed<T>(
    limit: Duration,
    query: impl Future<Output = Result<T, String>>,
) -> Result<T, NoAnswer> {
    let began = Instant::now();
    query.await.map_err(|reason| NoAnswer { reason, is_timeout: began.elapsed() >= limit })
}

/// Calls `query` with each server's address and a timeout, and returns the results in the order of
/// `servers`, which has names and addresses. If none answers, the first one that timed out is asked
/// again on its own.
pub async fn ask_all<T, F>(
    servers: &[(String, String)],
    query: impl Fn(String, Duration) -> F,
) -> Vec<Result<T, NoAnswer>>
where
    T: Send + 'static,
    F: Future<Output = Result<T, NoAnswer>> + Send + 'static,
{
    let mut tasks = Vec::new();
    for (_name, address) in servers {
        tasks.push(tokio::spawn(query(address.clone(), TIMEOUT)));
    }

    let mut results = Vec::new();
    for task in tasks {
        results.push(match task.await {
            Ok(result) => result,
            Err(error) => Err(NoAnswer { reason: error.to_string(), is_timeout: false }),
        });
    }

    if results.iter().all(Result::is_err)
        && let Some(index) = results.iter().position(is_timeout)
    {
        let (_name, address) = &servers[index];
        results[index] = query(address.clone(), LAST_TRY_TIMEOUT).await;
    }
    results
}

/// Whether this is a failure that a slow link may have caused.
pub fn is_timeout<T>(result: &Result<T, NoAnswer>) -> bool {
    result.as_ref().is_err_and(|failure| failure.is_timeout)
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::ready;

    use super::*;

    /// Asks servers that behave as their addresses say. Returns which of them answered, and the
    /// number of queries.
    async fn survey(addresses: &[&str]) -> (Vec<bool>, usize) {
        let servers: Vec<_> =
            addresses.iter().map(|address| (String::new(), (*address).to_owned())).collect();
        let queries = Cell::new(0);
        let results = ask_all(&servers, |address, limit| {
            queries.set(queries.get() + 1);
            let answers = address == "fast" || (address == "slow" && limit > TIMEOUT);
            let failure = NoAnswer { reason: String::new(), is_timeout: address != "closed" };
            ready(if answers { Ok(()) } else { Err(failure) })
        })
        .await;
        (results.iter().map(Result::is_ok).collect(), queries.get())
    }

    #[tokio::test]
    async fn one_server_is_asked_alone_if_none_answers_in_time() {
        assert_eq!(survey(&["closed", "slow", "slow"]).await, (vec![false, true, false], 4));
    }

    #[tokio::test]
    async fn dead_servers_cost_at_most_one_more_query() {
        assert_eq!(survey(&["silent", "fast"]).await, (vec![false, true], 2));
        assert_eq!(survey(&["closed", "closed"]).await, (vec![false, false], 2));
        assert_eq!(survey(&["silent", "silent", "silent"]).await, (vec![false; 3], 4));
    }
}
