//! Crashes, power losses and silent hosts.

pub mod acting;
pub mod alone;
pub mod crashes;
pub mod faults;
pub mod incident;
pub mod losses;
pub mod losses_elected;
pub mod power;
pub mod silence;
pub mod soak;
pub mod tasks;
pub mod timers;
pub mod wake_up;
