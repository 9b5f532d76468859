//! The `health` command lists the problems that a person must act on, such as a full disk.
//!
//! It queries all known servers at once, without a session, and merges their reports. One server
//! may report a problem of another, for example that it is unreachable. The command fails if there
//! is any problem, or if no server answers. Servers also report warnings, which are printed but
//! don't make the command fail.

use std::path::Path;
use std::time::{Duration, Instant};

use chatty_client::{Cluster, query, sanitize};
use chatty_protocol::types::problem::Problem;
use serde::Serialize;

use super::status::named_addresses;
use super::survey::{self, NoAnswer};
use crate::Trouble;
use crate::args::Args;
use crate::output::printer::{self, Paint, Printer};

/// A link on which a status query takes longer than this counts as slow.
const FAST_ANSWER: Duration = Duration::from_secs(1);

// The terminal's SGR parameters for these colours.
const RED: &str = "31";
const GREEN: &str = "32";

/// The result, as `--json` prints it. The HTTP endpoint `GET /health` has the same fields.
#[derive(Serialize)]
struct Health {
    healthy: bool,
    problems: Vec<Problem>,
    warnings: Vec<Problem>,
}

/// What one server reports.
struct ServerReport {
    problems: Vec<Problem>,
    warnings: Vec<Problem>,
}

/// Returns why a server on this machine is not serving, if it has recorded a reason on its disk.
pub fn local_problem(args: &Args) -> Option<Problem> {
    Cluster::local_problem(args.cluster.as_deref().map(Path::new))
}

/// Asks all known servers at once, and reports their problems together.
pub async fn run(args: &Args, cluster: &Cluster, out: Printer) -> Result<(), Trouble> {
    // Earlier sessions may have learned of servers that the cluster's configuration doesn't list.
    let learned =
        cluster.learned_servers().into_iter().map(|server| (server.name.to_string(), server.addr));
    let servers: Vec<_> = named_addresses(cluster).chain(learned).collect();
    let results =
        survey::ask_all(&servers, |address, limit| query_server(cluster.clone(), address, limit))
            .await;
    let has_timeout = results.iter().any(survey::is_timeout);

    // Each server that answers adds one list, which is empty if it knows of no problem.
    let mut problem_lists = Vec::new();
    let mut warnings = Vec::new();
    let mut silent_servers = Vec::new();
    for ((name, _address), result) in servers.into_iter().zip(results) {
        match result {
            Ok(answer) => {
                problem_lists.push(answer.problems);
                warnings.extend(answer.warnings);
            }
            Err(failure) => silent_servers.push((name, failure.reason)),
        }
    }

    // A silent server's address may be outdated, or unreachable only from here. Mention it only if
    // no server answered, or if the others can't reach it either. They report that with codes such
    // as `server_unreachable` and `address_unreachable`.
    for (name, error) in silent_servers {
        let is_reported_unreachable = problem_lists
            .iter()
            .flatten()
            .any(|problem| problem.server == name && problem.code.ends_with("unreachable"));
        if problem_lists.is_empty() || is_reported_unreachable {
            printer::note(&format!("{name} did not answer: {}", sanitize::one_line(&error)));
        }
    }

    if let Some(problem) = local_problem(args) {
        problem_lists.push(vec![problem]);
    }
    if problem_lists.is_empty() {
        problem_lists.push(vec![no_answer_problem(has_timeout)]);
    }

    // Merging drops the duplicates of a problem that several servers report.
    report(out, Problem::merge(problem_lists.iter().flatten()), Problem::merge(&warnings))
}

/// The problems that these servers report. `servers` has names and addresses.
pub async fn reported_problems(cluster: &Cluster, servers: &[(String, String)]) -> Vec<Problem> {
    let results = survey::ask_all(servers, |address, limit| {
        let cluster = cluster.clone();
        async move { query_health(&cluster, &address, limit).await }
    })
    .await;

    Problem::merge(results.iter().flatten().flat_map(|report| &report.problems))
}

/// The problem that no server answers. After a timeout the servers may well be running behind a
/// slow or broken link, so a recovery is not suggested.
fn no_answer_problem(has_timeout: bool) -> Problem {
    let action = if has_timeout {
        "Check this machine's network connection: the servers may be running, but not reachable \
         from here. If they have stopped, run `chatty-server start` on them."
    } else {
        "Run `chatty-server start` on the servers, or check this machine's network connection. If \
         all have lost their data, run `chatty-server recover --from BACKUP` on one."
    };
    let no_server = "";
    Problem::new("no_answer", no_server, "No server answers.", action)
}

/// Prints the problems and the warnings, and fails if there are any problems.
pub fn report(out: Printer, problems: Vec<Problem>, warnings: Vec<Problem>) -> Result<(), Trouble> {
    let health = Health { healthy: problems.is_empty(), problems, warnings };
    out.print(&health, |paint| {
        // Warnings go to standard error, because scripts compare the output with "healthy".
        for warning in &health.warnings {
            let text = format!("warning: {}", format_problem(Paint::None, warning));
            text.lines().for_each(printer::note);
        }
        format_problems(paint, &health.problems)
    })?;

    match health.problems.len() as u64 {
        0 => Ok(()),
        count => {
            Err(Trouble::Say(format!("found {}", printer::count(count, "problem", "problems"))))
        }
    }
}

/// Asks the server at `address` for its report. Returns the reason if the server doesn't answer.
async fn query_server(
    cluster: Cluster,
    address: String,
    limit: Duration,
) -> Result<ServerReport, NoAnswer> {
    if let Ok(report) = query_health(&cluster, &address, limit).await {
        return Ok(report);
    }

    // Either the server is down, or it is too old for the health query. Old servers do answer the
    // status query. If that succeeds, repeat the health query, because a current server may just
    // have started.
    let began = Instant::now();
    let status_query = query::short_status(&cluster, query::Route::Direct(&address), limit);
    let status = survey::timed(limit, status_query).await?.status;
    let is_link_slow = began.elapsed() > FAST_ANSWER;

    // An old server ignores the health query. But on a slow link, a timeout proves nothing.
    let result = query_health(&cluster, &address, limit).await;
    if result.is_ok() || (is_link_slow && survey::is_timeout(&result)) {
        return result;
    }

    let name = status.server.as_str();
    let summary =
        format!("{name} runs a version of chatty-server that does not report its health.");
    let action = format!("Upgrade chatty-server on {name}, and restart it.");
    let problem = Problem::new("upgrade_needed", name, &summary, &action);
    Ok(ServerReport { problems: vec![problem], warnings: Vec::new() })
}

/// Sends the health query once.
async fn query_health(
    cluster: &Cluster,
    address: &str,
    limit: Duration,
) -> Result<ServerReport, NoAnswer> {
    let health_query = query::health_with_warnings(cluster, address, limit);
    let (health, warnings) = survey::timed(limit, health_query).await?;
    Ok(ServerReport { problems: health.problems, warnings: warnings.warnings })
}

/// Formats the problems one below the other, or returns "healthy" if there are none.
fn format_problems(paint: Paint, problems: &[Problem]) -> String {
    if problems.is_empty() {
        return paint.text(GREEN, "healthy");
    }

    let texts: Vec<_> = problems.iter().map(|problem| format_problem(paint, problem)).collect();
    texts.join("\n")
}

/// Formats a problem's summary and code, with the action to take on a second line.
fn format_problem(paint: Paint, problem: &Problem) -> String {
    let code = sanitize::one_line(&problem.code);
    let summary = sanitize::one_line(&problem.summary);
    let action = crate::output::hints::for_user(&problem.action);
    let action = sanitize::one_line(&action);
    format!("{} {}\n  {action}", paint.text(RED, &summary), paint.dim(&format!("[{code}]")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recovery_is_not_suggested_after_a_timeout() {
        assert!(!no_answer_problem(true).action.contains("recover"));
        assert!(no_answer_problem(false).action.contains("recover"));
    }
}
