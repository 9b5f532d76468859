//! Servers share their problems, return them on request, and notify the owner.

use std::sync::Arc;

use super::owner::owned;
use crate::chat::features::FeatureUpdate as _;
use crate::chat::features::admin::health::{GetHealth, HealthReport};
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::kit::{self, Disk, Servers};
use crate::types::id::RequestId;
use crate::types::problem::Problem;
use crate::wire::session::{Item, ServerState};

fn disk_full() -> Vec<Problem> {
    vec![Problem::new("disk_full", "s1", "The disk of s1 is full.", "Free some space.")]
}

fn reports(items: &[Arc<Item>]) -> Vec<Vec<Problem>> {
    let read = |item: &Arc<Item>| match &**item {
        Item::Fact(update) => HealthReport::read(update).map(|report| report.problems),
        _ => None,
    };
    items.iter().filter_map(read).collect()
}

#[test]
fn problems_reach_linked_servers_and_end_with_the_link() {
    let mut servers = Servers::new((1..=3).map(|n| kit::config(n, 3)).collect(), &Disk::default());
    let report = |servers: &mut Servers, problems: &[Problem]| {
        servers.replicas[0].as_mut().unwrap().report_problems(problems);
        servers.settle();
    };
    let seen = |servers: &Servers, n: usize| servers.replicas[n].as_ref().unwrap().problems();
    servers.link(0, 1);
    report(&mut servers, &disk_full());
    assert_eq!([seen(&servers, 1), seen(&servers, 2)], [disk_full(), vec![]]);
    servers.link(0, 2);
    servers.settle();
    assert_eq!(seen(&servers, 2), disk_full());
    servers.unlink(2);
    assert_eq!(seen(&servers, 2), []);
    report(&mut servers, &[]);
    assert_eq!(seen(&servers, 1), []);
}

#[test]
fn health_is_answered_without_an_account_while_catching_up() {
    let mut world = with_disk(Limits::default(), 3);
    assert_eq!(world.replica.state(), ServerState::CatchingUp);
    world.replica.report_problems(&disk_full());
    let id = world.session();
    world.submit(id, GetHealth {}.before_attach(RequestId(1)));
    assert_eq!(reports(&world.take(id)), [disk_full()]);
}

#[test]
fn only_the_owner_is_sent_changes() {
    let (mut world, (ann, _), (bob, _)) = owned();
    world.pass_ms(1000);
    for id in [ann, bob] {
        let number = world.request().0;
        world.submit(id, numbered_request(number, &FollowAccount {}));
    }
    assert_eq!(reports(&world.take(ann)), [Vec::<Problem>::new()]);
    for problems in [disk_full(), vec![]] {
        world.replica.report_problems(&problems);
        world.run_until_idle();
        world.pass_ms(1000);
        assert_eq!(reports(&world.take(ann)), [problems]);
    }
    assert!(reports(&world.take(bob)).is_empty());
}
