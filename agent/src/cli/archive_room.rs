//! Keeps an archive from filling a disk to the ratio at which brokers delete unread messages.

use crate::{
    config::{inventory::Inventory, settings::Settings},
    store::room,
};
use anyhow::bail;
use rocketmq_agent_domain::vocabulary::Size;
use std::path::Path;

pub(super) fn check(settings: &Settings, path: &Path, needed: Size) -> anyhow::Result<()> {
    let inventory = Inventory::of_applied(settings).ok().flatten();
    if let Some(free) = inventory.and_then(|it| room::beside_stores(path, &it.desired)).filter(|free| *free < needed) {
        bail!(text!(
            "{} is not written: it may take {needed}, and after {free} brokers on that disk delete unread messages. Name a file on another disk, or in /run",
            "没有写入 {}：它可能占用 {needed}，而再写 {free} 之后这块磁盘上的 broker 就会删除未读消息。请指定另一块磁盘或 /run 中的文件",
            path.display()
        ));
    }
    Ok(())
}
