//! The cluster under faults: crashes, bad disks, wrong clocks and overload.

mod aged;
mod catch_up;
mod changes;
mod clocks;
mod crash_loop;
mod disk_identity;
mod disks;
mod half_dead;
mod incomplete_history;
mod overload;
mod switched_off;
mod under_load;
mod untimed;
mod watchdog;
