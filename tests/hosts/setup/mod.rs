//! Installing, joining and adopting, on new and old systems.

pub mod addresses;
pub mod adoption;
pub mod bring_up;
pub mod clones;
pub mod disks;
pub mod doctor;
pub mod given_up;
pub mod joining;
pub mod names;
pub mod neighbours;
pub mod old;
pub mod services;
pub mod several;
pub mod task_pages;
pub mod tutorials;
