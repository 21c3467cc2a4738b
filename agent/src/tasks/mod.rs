//! Tasks that run beside the reconcile loop. Each one watches one thing and reports it to the loop.

pub mod acting;
pub mod agreement;
pub mod declared;
pub mod disk_gate;
pub mod fences;
pub mod former_masters;
pub mod lost_hosts;
pub mod new_masters;
pub mod new_namesrvs;
pub mod notify;
pub mod online;
pub mod probe;
pub mod registration;
pub mod resend;
pub mod rewind;
pub mod rollout;
pub mod wake_up;
