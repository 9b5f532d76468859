//! `health`: lists the problems that a person must act on, from every server that answers.

use std::path::Path;

use chatty_client::{Cluster, query, sanitize};
use chatty_protocol::types::problem::Problem;
use serde::Serialize;

use super::status::{TIMEOUT, named_addresses};
use crate::Trouble;
use crate::args::Args;
use crate::output::printer::{self, Paint, Printer};

// The terminal's SGR parameters for these colours.
const RED: &str = "31";
const GREEN: &str = "32";

/// The output. `GET /health` has the same fields.
#[derive(Serialize)]
struct Health {
    healthy: bool,
    problems: Vec<Problem>,
    warnings: Vec<Problem>,
}

/// Why a server on this machine is not serving, if it has recorded a reason.
pub fn local_problem(args: &Args) -> Option<Problem> {
    Cluster::local_problem(args.cluster.as_deref().map(Path::new))
}

/// Asks all known servers at once, and reports their problems together.
pub async fn run(args: &Args, cluster: &Cluster, out: Printer) -> Result<(), Trouble> {
    let check_server = |(name, address): (String, String)| {
        (name, tokio::spawn(problems_at(cluster.clone(), address)))
    };
    let learned =
        cluster.learned_servers().into_iter().map(|server| (server.name.to_string(), server.addr));
    let queries: Vec<_> = named_addresses(cluster).chain(learned).map(check_server).collect();

    let mut reports = Vec::new();
    let mut silent = Vec::new();
    let mut warnings = Vec::new();
    for (name, query) in queries {
        match query.await? {
            Ok((problems, server_warnings)) => {
                reports.push(problems);
                warnings.extend(server_warnings);
            }
            Err(error) => silent.push((name, error)),
        }
    }

    // A silent server's address may be outdated, or unreachable only from here. Mention it only if
    // no server answered, or if the others can't reach it either.
    for (name, error) in silent {
        let is_reported_unreachable = reports
            .iter()
            .flatten()
            .any(|problem| problem.server == name && problem.code.ends_with("unreachable"));
        if reports.is_empty() || is_reported_unreachable {
            printer::note(&format!("{name} did not answer: {}", sanitize::one_line(&error)));
        }
    }

    if let Some(problem) = local_problem(args) {
        reports.push(vec![problem]);
    }
    if reports.is_empty() {
        let action = "Run `chatty-server start` on the servers, or check this machine's network connection. If all have lost \
                      their data, run `chatty-server recover --from BACKUP` on one.";
        reports.push(vec![Problem::new("no_answer", "", "No server answers.", action)]);
    }
    report(out, Problem::merge(reports.iter().flatten()), Problem::merge(&warnings))
}

/// Prints the problems, and fails if there are any.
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

/// Returns one server's problems and its warnings, in that order.
async fn problems_at(
    cluster: Cluster,
    address: String,
) -> Result<(Vec<Problem>, Vec<Problem>), String> {
    if let Ok((report, more)) = query::health_with_warnings(&cluster, &address, TIMEOUT).await {
        return Ok((report.problems, more.warnings));
    }

    // An older server answers only the status query. If that succeeds, ask for the health again,
    // because a current server may just have started.
    let status = query::status(&cluster, &address, TIMEOUT).await?;
    if let Ok((report, more)) = query::health_with_warnings(&cluster, &address, TIMEOUT).await {
        return Ok((report.problems, more.warnings));
    }

    let name = status.server.as_str();
    let summary =
        format!("{name} runs a version of chatty-server that does not report its health.");
    let action = format!("Upgrade chatty-server on {name}, and restart it.");
    Ok((vec![Problem::new("upgrade_needed", name, &summary, &action)], Vec::new()))
}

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
    let action = sanitize::one_line(&problem.action);
    format!("{} {}\n  {action}", paint.text(RED, &summary), paint.dim(&format!("[{code}]")))
}
