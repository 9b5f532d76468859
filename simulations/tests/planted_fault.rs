//! A fault planted in the simulator, disks that lose synced data in a crash, is detected, shrunk,
//! saved, replayed and rendered.

use chatty_simulations::html_report::render;
use chatty_simulations::run_world;
use chatty_simulations::schedule::shrink::shrink;
use chatty_simulations::schedule::text::ScheduleFile;
use chatty_simulations::schedule::{PlantedFault, Schedule};
use chatty_simulations::world::World;

fn planted(seed: u64) -> Schedule {
    Schedule { planted_fault: Some(PlantedFault::LyingDisk), ..Schedule::draw(seed) }
}

#[test]
fn lying_disk_is_detected_shrunk_replayed_and_rendered() {
    let (seed, world, failure) = (1..200)
        .find_map(|seed| {
            let mut world = World::of(&planted(seed));
            run_world(&mut world).err().map(|failure| (seed, world, failure))
        })
        .expect("one of 200 seeds finds it");
    assert!(run_world(&mut World::new(seed)).is_ok(), "with honest disks all is well");

    let lived = world.realized_schedule();
    let shrunk = shrink(&lived, 150).expect("what was lived fails again");
    assert_eq!(shrunk.failure.kind(), failure.kind(), "for the same reason");
    assert!(shrunk.schedule.entries.len() * 2 < lived.entries.len(), "it is much shorter");
    assert!(shrunk.schedule.injections() >= 1, "without a crash no disk loses anything");

    let fails = Some(shrunk.failure.kind());
    let written = ScheduleFile { schedule: shrunk.schedule, reason: "a test".into(), fails };
    let read = ScheduleFile::parse(&written.write()).expect("a file of our own");
    assert_eq!(read.fails, written.fails);
    let mut world = World::of(&read.schedule);
    world.trace();
    let again = run_world(&mut world).expect_err("it fails again");
    assert_eq!((again.what.as_str(), again.at), (&*shrunk.failure.what, shrunk.failure.at));

    let honest = Schedule { planted_fault: None, ..read.schedule };
    assert!(run_world(&mut World::of(&honest)).is_ok(), "it is the disk's fault");

    let page = render("a lying disk", &world, Some(&again));
    let (_, data) = page.split_once("id=\"data\">").expect("its data");
    let (data, _) = data.split_once("</script>").expect("the end of it");
    let data: serde_json::Value = serde_json::from_str(data).expect("json");
    assert_eq!(data["failure"]["what"], again.what.as_str());
    let faults = data["faults"].as_array().expect("bars");
    assert_eq!(faults.len(), world.injected().len(), "every fault is a bar");
    assert!(data["arrows"].as_array().is_some_and(|all| all.len() > 50), "messages are arrows");
}
