//! `find-java`: prints the program of a Java of one major version. A unit runs it when an update has moved its Java.

use super::exit_code;
use crate::host::java;
use std::{
    io::{self, Write},
    process::ExitCode,
};

#[derive(Debug, clap::Args)]
pub(super) struct FindJava {
    #[arg(help = help!("The major version, such as 17", "主版本号，例如 17"))]
    release: u16,
}

impl FindJava {
    pub(super) fn run(self) -> anyhow::Result<ExitCode> {
        writeln!(io::stdout(), "{}", java::of_release(self.release)?.program.display())?;
        Ok(exit_code::code(exit_code::OK))
    }
}
