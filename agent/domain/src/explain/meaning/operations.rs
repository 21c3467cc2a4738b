//! Operations that the agents carry out.

use super::{Meaning, meaning, meanings};
use crate::language::Text;

meanings! {
    "host-can-go":
        "The clients of a drained host have left, and no master waits for its slaves." => "客户端已离开维护中的主机，也没有主节点在等待它的从节点。",
        "The host can be switched off without a failed send." => "现在关闭这台主机不会导致发送失败。",
        "Do the maintenance. `rocketmq-agent host undrain HOST` ends the drain without a boot." => "进行维护。`rocketmq-agent host undrain HOST` 不用重启就能结束维护。";
    "operation-waits":
        "An operation, such as a switchover or an upgrade, waits before its next step." => "一个操作（例如主从切换或升级）在下一步之前等待。",
        "The agents continue it without the command. Other planned operations wait for its end." => "agent 不需要命令也会继续它。其他计划内的操作要等它结束。",
        "Wait, or remove the cause. `rocketmq-agent operation abort NAME` ends it." => "等待，或排除原因。`rocketmq-agent operation abort NAME` 可以终止它。";
}
