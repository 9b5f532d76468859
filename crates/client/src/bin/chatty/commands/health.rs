//! `health`: lists the problems that a person must act on, from every server that answers.

use std::path::Path;

use chatty_client::{Cluster, query, sanitize};
use chatty_protocol::types::problem::Problem;
use serde::Serialize;

use super::status::{TIMEOUT, named_addresses};
use crate::Trouble;
use crate::args::Args;
use crate::output::printer::{self, Paint, Printer};

/// The output. `GET /health` has the same fields.
#[derive(Serialize)]
struct Health {
    healthy: bool,
    problems: Vec<Problem>,
    warnings: Vec<Problem>,
}

/// The reason that a server on this machine has left for not serving.
pub fn local_problem(args: &Args) -> Option<Problem> {
    Cluster::local_problem(args.cluster.as_deref().map(Path::new))
}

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
            Ok((problems, found)) => {
                reports.push(problems);
                warnings.extend(found);
            }
            Err(error) => silent.push((name, error)),
        }
    }

    // An address may be outdated, or unreachable only from here. The servers know better.
    for (name, error) in silent {
        if reports.is_empty()
            || reports
                .iter()
                .flatten()
                .any(|problem| problem.server == name && problem.code.ends_with("unreachable"))
        {
            printer::note(&format!("{name} did not answer: {}", sanitize::one_line(&error)));
        }
    }

    reports.extend(local_problem(args).map(|problem| vec![problem]));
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
        // Scripts compare the standard output with "healthy".
        for warning in health.warnings.chunks(1) {
            format!("warning: {}", format_problems(Paint::None, warning))
                .lines()
                .for_each(printer::note);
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

async fn problems_at(
    cluster: Cluster,
    address: String,
) -> Result<(Vec<Problem>, Vec<Problem>), String> {
    if let Ok((report, more)) = query::health_with_warnings(&cluster, &address, TIMEOUT).await {
        return Ok((report.problems, more.warnings));
    }

    // An older server reports only its status. A current one may have started meanwhile.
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
        return paint.text("32", "healthy");
    }

    let format = |problem: &Problem| {
        let [code, summary, action] =
            [&problem.code, &problem.summary, &problem.action].map(|text| sanitize::one_line(text));
        format!("{} {}\n  {action}", paint.text("31", &summary), paint.dim(&format!("[{code}]")))
    };
    problems.iter().map(format).collect::<Vec<_>>().join("\n")
}
