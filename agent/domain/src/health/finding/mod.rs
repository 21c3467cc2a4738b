//! The findings of the health rules.

mod cluster;
mod consumers;
mod group;
mod outside;
mod serving;
mod topics;

pub use cluster::*;
pub use consumers::*;
pub use group::*;
pub use outside::*;
pub use serving::*;
pub use topics::*;

pub(crate) const ALL: [&[crate::messages::Finding]; 6] =
    [cluster::ALL, consumers::ALL, group::ALL, outside::ALL, serving::ALL, topics::ALL];
