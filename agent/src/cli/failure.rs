//! Turns an error into an exit status and words for the user. Each kind of error has its own [`Failure`]. Any other
//! error ends the command with [`exit_code::FAILED`].

use super::{
    exit_code,
    init::Incomplete,
    language,
    mistakes::{self, Format},
};
use crate::{
    cluster::sync::trust::TrustError,
    config::{cluster::ClusterError, neighbours::Clash, settings::SettingsError},
    daemon::goal::{StrandedData, UnfitJava},
    host::machine::HostError,
};
use rocketmq_agent_domain::{cluster_file::problem::Listing, desired::DesiredError};
use std::io::{self, IsTerminal};

/// An error that knows how it ends a command.
trait Failure {
    /// Returns one of the statuses in [`exit_code`].
    fn exit_status(&self) -> u8;

    /// Returns the mistakes in a file. `None` if the chain of causes is shown instead, after the program's name.
    fn mistakes(&self) -> Option<Listing<'_>> {
        None
    }
}

/// Errors that starting again does not fix.
macro_rules! bad_configuration {
    ($($error:ty),*) => {
        $(impl Failure for $error {
            fn exit_status(&self) -> u8 {
                exit_code::BAD_CONFIGURATION
            }
        })*
    };
}
bad_configuration!(UnfitJava, StrandedData, DesiredError, Clash);

impl Failure for ClusterError {
    fn exit_status(&self) -> u8 {
        exit_code::BAD_CONFIGURATION
    }

    fn mistakes(&self) -> Option<Listing<'_>> {
        match self {
            Self::Invalid { path, problems } => Some(Listing(path, problems)),
            _ => None,
        }
    }
}

impl Failure for SettingsError {
    fn exit_status(&self) -> u8 {
        exit_code::BAD_CONFIGURATION
    }

    fn mistakes(&self) -> Option<Listing<'_>> {
        match self {
            Self::Invalid { path, problems } => Some(Listing(path, problems)),
            Self::Read { .. } | Self::Name { .. } => None,
        }
    }
}

impl Failure for HostError {
    fn exit_status(&self) -> u8 {
        match self {
            // The user typed this name. A name that was found or configured has an error of its own.
            Self::Unknown { .. } => exit_code::USAGE,
            Self::NotInFile { .. } | Self::Ambiguous { .. } | Self::Set { .. } => exit_code::BAD_CONFIGURATION,
            Self::Addresses(_) | Self::Memory(_) => exit_code::FAILED,
        }
    }
}

impl Failure for TrustError {
    fn exit_status(&self) -> u8 {
        match self {
            Self::Exists(_) => exit_code::FAILED,
            _ => exit_code::BAD_CONFIGURATION,
        }
    }
}

impl Failure for Incomplete {
    fn exit_status(&self) -> u8 {
        exit_code::USAGE
    }
}

/// Returns the error as the first of these kinds that matches.
macro_rules! failure_of {
    ($error:expr; $($kind:ty),*) => {
        None$(.or_else(|| $error.downcast_ref::<$kind>().map(|it| it as &dyn Failure)))*
    };
}

fn failure(error: &anyhow::Error) -> Option<&dyn Failure> {
    failure_of!(error; ClusterError, SettingsError, HostError, TrustError, UnfitJava, StrandedData, DesiredError, Incomplete)
}

/// Prints what went wrong, and returns the exit status.
pub(super) fn report(error: &anyhow::Error, format: Format) -> u8 {
    // The reader of `plan | head` has seen enough, so this is no failure.
    if error.downcast_ref().is_some_and(|error: &io::Error| error.kind() == io::ErrorKind::BrokenPipe) {
        return exit_code::OK;
    }
    let failure = failure(error);
    match failure.and_then(|failure| failure.mistakes()) {
        Some(listing) if format == Format::Short => eprintln!("{listing}"),
        Some(listing) => eprintln!("{}", mistakes::shown(&listing, io::stderr().is_terminal())),
        None => language::complain(format!("{error:#}")),
    }
    failure.map_or(exit_code::FAILED, Failure::exit_status)
}
