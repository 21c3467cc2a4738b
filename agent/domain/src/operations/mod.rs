//! New clusters, changes of a cluster's hosts, and of the masters of its groups.
//!
//! What a person asks for is in the committed document ([`running`]). Every agent calls [`course::step`] with that document and
//! the hosts' reports, and does its own part of the answer. No step is recorded that the state can tell.

pub mod adoption;
pub mod balance;
pub mod conversion;
pub mod course;
mod drain;
pub mod finding;
pub mod import;
pub mod itinerary;
pub mod membership;
mod moves;
pub mod outline;
pub mod pace;
pub mod phases;
pub mod precedence;
pub mod preview;
pub mod progress;
pub mod removal;
mod resync;
mod retirement;
pub mod running;
mod shift;
pub mod stages;
pub mod step;
pub mod tails;
#[cfg(test)]
mod tests;
pub mod upgrade;
pub mod waiver;
