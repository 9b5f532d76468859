//! The cluster under faults: crashes, bad disks, wrong clocks and overload.

mod catch_up;
mod clocks;
mod disk_identity;
mod disks;
mod failover;
mod faults;
mod incomplete_history;
mod overload;
mod switched_off;
mod watchdog;

mod long {
    mod reconnect_storm;
}
