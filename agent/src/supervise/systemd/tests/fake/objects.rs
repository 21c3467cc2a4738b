//! The properties of a unit.

use super::State;
use crate::supervise::systemd::bus::ExecCommand;
use std::sync::{Arc, Mutex};
use zbus::{OwnedObjectPath, interface};

pub(super) struct UnitObject {
    pub name: String,
    pub state: Arc<Mutex<State>>,
}

#[interface(name = "org.freedesktop.systemd1.Unit")]
impl UnitObject {
    #[zbus(property)]
    fn active_state(&self) -> String {
        self.state.lock().unwrap().questions += 1;
        self.state.lock().unwrap().loaded[&self.name].active.clone()
    }

    #[zbus(property)]
    fn sub_state(&self) -> String {
        self.state.lock().unwrap().loaded[&self.name].sub.clone()
    }

    #[zbus(property)]
    fn job(&self) -> (u32, OwnedObjectPath) {
        (0, OwnedObjectPath::try_from("/").unwrap())
    }
}

pub(super) struct ServiceObject {
    pub name: String,
    pub state: Arc<Mutex<State>>,
}

#[interface(name = "org.freedesktop.systemd1.Service")]
impl ServiceObject {
    #[zbus(property, name = "MainPID")]
    fn main_pid(&self) -> u32 {
        self.state.lock().unwrap().loaded[&self.name].main_pid
    }

    #[zbus(property)]
    fn result(&self) -> String {
        self.state.lock().unwrap().loaded[&self.name].result.clone()
    }

    #[zbus(property, name = "ExecMainPID")]
    fn exec_main_pid(&self) -> u32 {
        self.state.lock().unwrap().loaded[&self.name].exec_pid
    }

    #[zbus(property)]
    fn exec_main_code(&self) -> i32 {
        self.state.lock().unwrap().loaded[&self.name].code
    }

    #[zbus(property)]
    fn exec_main_status(&self) -> i32 {
        self.state.lock().unwrap().loaded[&self.name].status
    }

    #[zbus(property)]
    fn exec_start_pre(&self) -> Vec<ExecCommand> {
        Vec::new()
    }
}
