//! Drains this host while it shuts down.

use super::Doors;
use crate::{converge::election, host::hands};
use axum::{Json, extract::State};
use rocketmq_agent_domain::health::reboot::{Drain, End, HANDOVER};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// The pause between two looks.
const PAUSE: Duration = Duration::from_millis(200);

/// Announces this host's shutdown, and answers when it may go on.
pub(super) async fn shutdown(State(doors): State<Doors>) -> Json<End> {
    if hands::are_off() {
        return Json(End::HandsOff);
    }
    let (began, mut drain) = (Instant::now(), Drain::default());
    doors.shutdown.send_replace(true);
    loop {
        let own = doors.report.borrow().clone();
        if let Some(own) = own
            && let report = doors.peers.cluster(&own).await
            && let Some(mut end) = drain.look(&report, began.elapsed())
        {
            let desired = Arc::clone(&doors.desired.borrow());
            let elections = tokio::time::timeout(HANDOVER, election::before_shutdown(&desired, &report));
            if end != End::NoSubstitute && elections.await == Ok(true) {
                end = End::HandedOver;
            }
            doors.events.note(None, end.in_words());
            return Json(end);
        }
        tokio::time::sleep(PAUSE).await;
    }
}
