//! What the operator does, and what happens to them. An action that is refused is just left at that.

use std::path::Path;

use chatty_tests::programs;
use chatty_tests::system::{copy_folder, run};

use super::World;
use super::machine::Machine;

type Action = fn(&mut World) -> Result<(), String>;

/// These must need no command afterwards.
const HARMLESS: [(&str, Action); 4] = [
    ("back up", World::back_up),
    ("the ship sails or returns", World::move_ship),
    ("a partition heals", World::partition),
    ("restart each server", World::restart_all),
];
const HARMFUL: [(&str, Action); 10] = [
    ("lose a machine", World::lose_one),
    ("exchange a server", World::exchange),
    ("change an address", World::change_address),
    ("start an old copy of a disk", World::start_old_copy),
    ("lose the main site, and restore it", |world| world.restore_main(1)),
    ("lose the main site, and restore it on two machines", |world| world.restore_main(2)),
    ("restore the main site while it is only cut off", World::restore_beside),
    ("recover on each machine during a partition", World::recover_everywhere),
    ("lose the ship's disk, and restore it", |world| world.restore_ship(" --site")),
    ("lose the ship's disk, and restore it without --site", |world| world.restore_ship("")),
];

pub(super) fn is_ashore(machine: &Machine) -> bool {
    !machine.is_ship && machine.is_running()
}

impl World {
    /// Three servers and a ship, with a backup of each site.
    pub(super) fn set_up(&mut self) -> Result<(), String> {
        let first = self.new_machine()?;
        first.server(&format!("new {} --guests yes", first.ip))?;
        self.machines.push(first);
        for options in ["", "", "--site ship"] {
            let machine = Machine { is_ship: !options.is_empty(), ..self.new_machine()? };
            let link = self.machines[0].server("invite")?;
            machine.server(format!("join {} {options}", link.trim()).trim())?;
            self.machines.push(machine);
        }
        self.chat();
        self.back_up()
    }

    /// Replaces the released programs, perhaps while the ship is away.
    pub(super) fn upgrade(&mut self) -> Result<(), String> {
        if self.rng.one_in(2) {
            self.move_ship()?;
        }
        println!("  upgrade");
        self.programs = programs().to_owned();
        self.machines.iter_mut().for_each(|machine| machine.programs = programs().to_owned());
        self.restart_all()
    }

    /// Takes a random action, and returns whether it is harmless.
    pub(super) fn act(&mut self) -> bool {
        let nth = self.rng.below((HARMLESS.len() + HARMFUL.len() + 1) as u64) as usize;
        let mut all = HARMLESS.iter().chain(&HARMLESS[1..2]).chain(&HARMFUL);
        let (name, action) = all.nth(nth).expect("it is in range");
        println!("  {name}");
        // A refused command has been printed.
        let _ = action(self);
        self.chat();
        nth <= HARMLESS.len()
    }

    fn back_up(&mut self) -> Result<(), String> {
        for is_ship in [false, true] {
            let n = self.pick(|it| it.is_ship == is_ship && it.is_running())?;
            let machine = &self.machines[n];
            let folder = self.folder.join(format!("backups-{is_ship}"));
            run(&format!("mkdir -p {}", folder.display()))?;
            machine.server(&format!(
                "backup --with-keys --out {}/{}",
                folder.display(),
                self.sent
            ))?;

            if !is_ship {
                self.backed_up_addresses = machine
                    .view()
                    .into_iter()
                    .flat_map(|view| view.servers())
                    .map(|server| server.addr)
                    .collect();
            }
            self.backups[usize::from(is_ship)] = Some(machine.messages.clone());
        }
        Ok(())
    }

    fn move_ship(&mut self) -> Result<(), String> {
        let n = self.pick(|it| it.is_ship)?;
        let sails = !self.machines[n].is_cut_off;
        println!("    the ship is {}", if sails { "away" } else { "back" });
        self.machines[n].cut_off(sails)
    }

    fn partition(&mut self) -> Result<(), String> {
        let n = self.pick(is_ashore)?;
        self.machines[n].cut_off(true)?;
        self.chat();
        self.machines[n].cut_off(false)
    }

    fn restart_all(&mut self) -> Result<(), String> {
        self.machines.iter().try_for_each(|machine| machine.operate("restart --limit 20").map(drop))
    }

    fn lose_one(&mut self) -> Result<(), String> {
        if self.machines.iter().filter(|it| is_ashore(it)).count() < 2 {
            return Ok(());
        }
        let n = self.pick(is_ashore)?;
        println!("    {} is lost", self.machines[n].host);
        self.machines.remove(n).lose_disk()
    }

    fn exchange(&mut self) -> Result<(), String> {
        let old = self.pick(is_ashore)?;
        let mut new = self.new_machine()?;
        if let Err(reason) = new.join(&self.machines[old], "") {
            return new.lose_disk().and(Err(reason));
        }
        let removal = new.operate(&format!("remove {}", self.machines[old].name()));
        self.machines.push(new);
        removal.and_then(|_| self.machines.remove(old).lose_disk())
    }

    fn change_address(&mut self) -> Result<(), String> {
        let n = self.pick(is_ashore)?;
        self.hosts += 1;
        let ip = format!("10.0.0.{}", self.hosts);
        let is_forgotten = self.rng.one_in(3);
        let machine = &mut self.machines[n];
        println!("    {} moves to {ip}", machine.host);
        machine.move_to(ip)?;
        if !is_forgotten {
            machine.operate(&format!("set-address {} {}", machine.name(), machine.ip))?;
        }
        Ok(())
    }

    fn start_old_copy(&mut self) -> Result<(), String> {
        let n = self.pick(is_ashore)?;
        let dir = self.machines[n].dir.clone();
        let messages = self.machines[n].messages.clone();
        let copy = dir.with_extension("copy");
        self.machines[n].server("stop")?;
        copy_folder(&dir, &copy)?;

        let started = self.machines[n].server("start");
        self.chat();
        let machine = &mut self.machines[n];
        machine.lose_disk()?;
        run(&format!("mv {} {}", copy.display(), dir.display()))?;
        machine.messages = messages;
        started.and_then(|_| machine.operate("start")).map(drop)
    }

    /// Restores a backup on a machine that is not in the list.
    fn restore(&mut self, mut machine: Machine, options: &str) -> Result<(), String> {
        let folder = self.folder.join(format!("backups-{}", machine.is_ship));
        let newest = (0..=self.sent)
            .rev()
            .map(|n| folder.join(n.to_string()))
            .find(|file| file.exists())
            .ok_or("no backup")?;
        let is_known = !machine.is_ship && self.backed_up_addresses.contains(&machine.address());
        let address = if is_known { String::new() } else { format!(" --address {}", machine.ip) };
        let recover = |from: &Path| {
            machine.operate(&format!("recover --from {}{address}{options}", from.display()))
        };

        match recover(if machine.is_ship && !options.contains("--site") {
            &newest
        } else {
            &folder
        }) {
            Err(reason) if reason.contains("diverging histories") => recover(&newest),
            done => done,
        }?;
        machine.messages = self.backups[usize::from(machine.is_ship)].clone().unwrap_or_default();
        self.machines.push(machine);
        Ok(())
    }

    fn restore_main(&mut self, copies: usize) -> Result<(), String> {
        let mut lost: Vec<_> = self.machines.extract_if(.., |it| !it.is_ship).collect();
        lost.iter_mut().try_for_each(Machine::lose_disk)?;
        let first = self.machines.len();
        if copies == 1 && self.rng.one_in(2) {
            lost = vec![self.new_machine()?];
        }

        // As in containers, none of them can see that another has started.
        for machine in lost.into_iter().take(copies) {
            self.restore(machine, " --no-start")?;
        }

        self.machines[first..].iter().try_for_each(|it| it.operate("start").map(drop))?;
        if copies == 1 && self.rng.one_in(2) {
            let new = self.new_machine()?;
            let joined = new.join(&self.machines[first], "");
            self.machines.extend(joined.is_ok().then_some(new));
        }
        Ok(())
    }

    fn restore_beside(&mut self) -> Result<(), String> {
        let mut new = self.new_machine()?;
        new.cut_off(true)?;
        self.restore(new, "")?;
        self.chat();
        self.machines.last_mut().ok_or("it was restored")?.cut_off(false)
    }

    fn recover_everywhere(&mut self) -> Result<(), String> {
        let ashore: Vec<_> =
            (0..self.machines.len()).filter(|n| is_ashore(&self.machines[*n])).collect();
        ashore.iter().try_for_each(|n| self.machines[*n].cut_off(true))?;

        for machine in ashore.iter().map(|n| &self.machines[*n]) {
            let voters = machine.view().into_iter().flat_map(|it| it.roster.voters.clone());
            let lost = voters
                .map(|it| it.to_string())
                .filter(|it| *it != machine.name())
                .collect::<Vec<_>>()
                .join(",");

            // The links take a few seconds to end.
            (0..8).find(|_| {
                lost.is_empty() || machine.operate(&format!("recover --lost {lost}")).is_ok()
            });
        }
        self.chat();
        ashore.iter().try_for_each(|n| self.machines[*n].cut_off(false))
    }

    fn restore_ship(&mut self, options: &str) -> Result<(), String> {
        let n = self.pick(|it| it.is_ship)?;
        let mut ship = self.machines.remove(n);
        ship.cut_off(true)?;
        ship.lose_disk()?;
        self.restore(ship, options)
    }
}
