//! Targeted simulations that each exercise or measure one behaviour.

pub mod clock_reset;
pub mod data_loss;
pub mod deadlines;
pub mod feed_costs;
pub mod load_balancing;
pub mod overload;
pub mod retention;
pub mod startup;
