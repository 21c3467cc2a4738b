//! Divides a host's memory among its JVMs. RocketMQ's scripts ask for 8 GB a broker and 4 GB a NameServer on any host,
//! and pre-touch it. The agent gives heaps and direct memory at most 60 %. The rest is left for the page cache, which
//! serves the messages.

mod rocksdb;

use self::rocksdb::Caches;
use super::seats::seats;
use crate::{
    placement::Placement,
    topology::{Host, JvmSettings, Topology},
    vocabulary::{Cause, HostName, Role, Size, cause},
};

/// The memory of one JVM.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Share {
    /// Xms and Xmx.
    pub heap: Size,
    /// MaxDirectMemorySize.
    pub direct: Size,
}

/// The JVMs of a host need more than it has.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}", text!("this host has {memory}, but its JVMs need {wanted}{caches}", "这台主机的 JVM 要用 {wanted} 内存{caches}，而它只有 {memory}"))]
pub struct TooLittleMemory {
    /// Heaps, direct memory and caches of all JVMs.
    pub wanted: Size,
    /// The part of `wanted` that RocksDB takes.
    pub caches: Caches,
    /// The host's memory.
    pub memory: Size,
}

/// The JVMs of a host need more than the cluster file allows.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MemoryError {
    /// More than the host's limit allows.
    #[error("{}", text!("limits.memory of host \"{host}\" is {limit}, of which JVMs can use 90 %, but their heaps and direct memory need \
         {wanted}{caches}: lower them, or raise the limit", "主机 \"{host}\" 的 limits.memory 是 {limit}，JVM 可以用其中的 90 %，而它们的堆和直接内存需要 {wanted}{caches}：调小它们，或调大这个限制"))]
    Limit {
        host: HostName,
        limit: Size,
        /// Heaps, direct memory and caches of all JVMs.
        wanted: Size,
        /// The part of `wanted` that RocksDB takes.
        caches: Caches,
    },
    /// More than the host has, according to `memory` in the cluster file.
    #[error("{}", text!("host \"{host}\" has {memory}, of which JVMs can use 90 %, but their heaps and direct memory need \
         {wanted}{caches}: lower them, or give the host more memory", "主机 \"{host}\" 有 {memory}，JVM 可以用其中的 90 %，而它们的堆和直接内存需要 {wanted}{caches}：调小它们，或给主机更多内存"))]
    Host {
        host: HostName,
        /// The host's memory.
        memory: Size,
        /// Heaps, direct memory and caches of all JVMs.
        wanted: Size,
        /// The part of `wanted` that RocksDB takes.
        caches: Caches,
    },
    /// The broker's direct memory is too small for its pool, so it would exit before it serves.
    #[error("{}", text!("direct_memory of a {role} on host \"{host}\" is {direct}, but transientStorePoolEnable needs {pool}: raise it", "主机 \"{host}\" 上{role}的 direct_memory 是 {direct}，而 transientStorePoolEnable 需要 {pool}：调大它"))]
    Pool {
        host: HostName,
        role: Role,
        /// The broker's direct memory.
        direct: Size,
        /// The memory that the pool takes.
        pool: Size,
    },
}

/// Checks that the JVMs of every host fit into the memory that the cluster file states. It counts values set by hand,
/// and the minimum for every other JVM.
///
/// # Errors
/// The JVMs of one host do not fit.
pub fn fits_limits(topology: &Topology, placement: &Placement) -> Result<(), MemoryError> {
    let parts = placement.parts();
    for host in &topology.hosts {
        let placement = &parts.of(&host.name);
        let (jvms, name) = (jvms(topology, placement, host), || host.name.clone());
        for (role, settings) in &jvms {
            let pool = pool(*role, settings);
            // With SYNC_FLUSH, 4.x makes no pool (`MessageStoreConfig.isTransientStorePoolEnable`).
            let flushes = settings.config.get("flushDiskType").is_some_and(|it| it == "SYNC_FLUSH");
            let has_pool = topology.version.is_5() || !flushes;
            if let Some(direct) = settings.direct_memory.filter(|direct| has_pool && *direct < pool) {
                return Err(MemoryError::Pool { host: name(), role: *role, direct, pool });
            }
        }
        if let Some(limit) = host.limits.memory {
            share(limit, &jvms, pops(placement)).map_err(|error| MemoryError::Limit {
                host: name(),
                limit,
                wanted: error.wanted,
                caches: error.caches,
            })?;
        }
        if let Some(memory) = host.memory {
            share(memory, &jvms, pops(placement)).map_err(|error| MemoryError::Host {
                host: name(),
                memory,
                wanted: error.wanted,
                caches: error.caches,
            })?;
        }
    }
    Ok(())
}

/// Returns a warning if the JVMs of a host start with this much memory, but their caches and pools can outgrow it, or
/// DLedger's buffers a heap.
pub fn strain(topology: &Topology, placement: &Placement, host: &Host, memory: Size) -> Option<Cause> {
    let jvms = jvms(topology, placement, host);
    let (shares, plan) = divided(memory, &jvms, pops(placement));
    let members = jvms.iter().zip(&shares).filter(|((role, _), _)| topology.mode.is_raft() && role.is_broker());
    let (name, TooLittleMemory { wanted, caches, .. }) = (&host.name, plan);
    (wanted.0 > memory.0 / 100 * LIMIT_PERCENT)
        .then(|| {
            let what = text!(
                "host \"{name}\" has {memory}, but its JVMs can grow to {wanted}{caches}",
                "主机 \"{name}\" 有 {memory}，而它的 JVM 可能增长到 {wanted}{caches}"
            );
            cause(
                "harmful-setting",
                what,
                text!("lower the heaps, or give the host more memory", "调小堆，或给主机更多内存"),
            )
        })
        .or_else(|| members.map(|(_, it)| it.heap).find(|it| *it < DLEDGER_HEAP).map(|heap| small_heap(name, heap)))
}

/// Every thread that stores a message keeps a buffer of 4 MiB on the heap (`DLedgerMmapFileStore`, 0.2.6 and 0.3.2). On two
/// CPUs, these buffers fill 256 MiB.
const DLEDGER_HEAP: Size = Size::mib(512);

fn small_heap(host: &HostName, heap: Size) -> Cause {
    let what = text!(
        "a broker of host \"{host}\" has a heap of {heap}; DLedger's buffers can fill it, and delayed messages then stop",
        "主机 \"{host}\" 上一个 broker 的堆是 {heap}；DLedger 的缓冲区可能占满它，延迟消息随之停止"
    );
    let fix = text!("set heap in [broker] to {DLEDGER_HEAP} or more", "把 [broker] 的 heap 设为 {DLEDGER_HEAP} 或更大");
    cause("harmful-setting", what, fix)
}

/// Returns the direct memory that a master takes before it serves, to buffer messages for its disk
/// (`TransientStorePool`, 4.5.0-5.5.0).
fn pool(role: Role, settings: &JvmSettings) -> Size {
    let value = |key: &str| settings.config.get(key).map(String::as_str);
    if !matches!(role, Role::Master | Role::Member) || value("transientStorePoolEnable") != Some("true") {
        return Size(0);
    }
    let number = |key: &str, default: u64| value(key).and_then(|value| value.parse().ok()).unwrap_or(default);
    Size(number("transientStorePoolSize", 5).saturating_mul(number("mappedFileSizeCommitLog", 1 << 30)))
}

/// Returns the JVMs of a host with their settings, in start order.
pub(super) fn jvms(topology: &Topology, placement: &Placement, host: &Host) -> Vec<(Role, JvmSettings)> {
    seats(placement, host).iter().map(|seat| (seat.role(), seat.settings(topology, host))).collect()
}

/// Returns whether proxies read from the brokers by POP. Each broker thread that answers or acknowledges POP then keeps
/// a buffer of more than 4 MiB for life (5.5.0 `PopMessageProcessor`, `AckMessageProcessor`). In a test with two CPUs,
/// 128 MiB were too little, and clients got INTERNAL_SERVER_ERROR from then on.
pub(super) fn pops(placement: &Placement) -> bool {
    placement.services.iter().any(|seat| seat.role == Role::Proxy)
}

const FOR_JVMS_PERCENT: u64 = 60;
/// Above this, the kernel would sooner or later kill a JVM: code, threads and page tables need memory too.
const LIMIT_PERCENT: u64 = 90;

/// Returns the lowest and highest computed heap, then the same for direct memory.
fn bounds(role: Role, pops: bool) -> (Size, Size, Size, Size) {
    match role {
        Role::Namesrv | Role::Controller => (Size::mib(128), Size::mib(2048), Size::mib(64), Size::mib(512)),
        Role::Master | Role::Slave | Role::Member => {
            (Size::mib(256), Size::mib(8192), Size::mib(if pops { 384 } else { 128 }), Size::mib(4096))
        }
        Role::Proxy => (Size::mib(256), Size::mib(4096), Size::mib(128), Size::mib(2048)),
        Role::Dashboard | Role::Exporter => (Size::mib(192), Size::mib(512), Size::mib(64), Size::mib(128)),
    }
}

fn weight(role: Role) -> u64 {
    match role {
        Role::Proxy => 2,
        role if role.is_broker() => 4,
        _ => 1,
    }
}

/// Returns the share of each JVM, in the given order. `pops`: proxies read from the brokers by POP. Values set by hand
/// stay as they are; the other JVMs divide the rest.
pub fn share(memory: Size, jvms: &[(Role, JvmSettings)], pops: bool) -> Result<Vec<Share>, TooLittleMemory> {
    let (shares, plan) = divided(memory, jvms, pops);
    // Caches fill slowly, and a pool may take less than the direct memory beside it: see `strain`.
    let added = jvms.iter().filter(|(_, it)| it.direct_memory.is_none()).map(|(role, it)| pool(*role, it));
    let with_pools = plan.wanted.0.saturating_sub(plan.caches.0.0);
    let without = with_pools.saturating_sub(added.fold(Size(0), Size::plus).0);
    if without > memory.0 / 100 * LIMIT_PERCENT || with_pools > memory.0 { Err(plan) } else { Ok(shares) }
}

/// Returns the shares, and what they need together.
fn divided(memory: Size, jvms: &[(Role, JvmSettings)], pops: bool) -> (Vec<Share>, TooLittleMemory) {
    let taken = |role: Role, s: &JvmSettings| {
        let direct = || half(s.heap?).plus(pool(role, s)).into();
        Some(s.heap?.plus(s.direct_memory.or_else(direct)?))
    };
    let caches = jvms.iter().map(|(role, settings)| rocksdb::caches(*role, settings)).fold(Size(0), Size::plus);
    let set = jvms.iter().filter_map(|(role, settings)| taken(*role, settings)).fold(caches, Size::plus).0;
    let free = (memory.0 / 100 * FOR_JVMS_PERCENT).saturating_sub(set);
    let weights: u64 = jvms.iter().filter(|(_, s)| s.heap.is_none()).map(|(role, _)| weight(*role)).sum();
    let shares: Vec<Share> = jvms
        .iter()
        .map(|(role, settings)| {
            let (least, most, least_direct, most_direct) = bounds(*role, pops);
            // Of its own limit it leaves as much for the page cache as all JVMs do of the host's memory.
            let most = settings
                .limits
                .memory
                .map_or(most, |limit| most.min(Size(limit.0 / 100 * FOR_JVMS_PERCENT / 3 * 2)).max(least));
            let computed = u128::from(free) * u128::from(weight(*role)) / u128::from(weights.max(1)) * 2 / 3;
            let computed = Size(u64::try_from(computed).unwrap_or(u64::MAX)).clamp(least, most);
            let heap = settings.heap.unwrap_or(Size(computed.0 >> 24 << 24));
            let direct = settings
                .direct_memory
                .unwrap_or_else(|| half(heap).clamp(least_direct, most_direct).plus(pool(*role, settings)));
            Share { heap, direct }
        })
        .collect();
    let wanted = shares.iter().fold(caches, |sum, share| sum.plus(share.heap).plus(share.direct));
    (shares, TooLittleMemory { wanted, caches: Caches(caches), memory })
}

/// Each thread that stores a message keeps a buffer of maxMessageSize (5.5.0 `MessageExtEncoder`). Timers, delay levels, POP and
/// transactions have about 90 such threads, and six more for each core. One that gets no buffer delivers nothing, silently.
/// The rest is room for the timer wheel and the network.
const BUFFERS: u64 = 256;

/// Returns a share with enough direct memory for all threads of a small broker. It is only a limit, which few brokers reach.
/// It counts neither in the host's sum nor in the fingerprint, so that a new agent refuses no host and restarts no broker.
pub(super) fn with_room_for_threads(share: Share, role: Role, settings: &JvmSettings) -> Share {
    let message = settings.config.get("maxMessageSize").and_then(|it| it.parse().ok()).unwrap_or_default();
    let buffers = Size(Size::mib(4).0.max(message).saturating_mul(BUFFERS));
    match role.is_broker() && settings.direct_memory.is_none() {
        true => Share { direct: share.direct.max(buffers.plus(pool(role, settings))), ..share },
        false => share,
    }
}

fn half(size: Size) -> Size {
    Size(size.0 / 2)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const ROLES: [Role; 3] = [Role::Namesrv, Role::Master, Role::Slave];

    fn shared(memory: Size, settings: &JvmSettings) -> Result<Vec<Share>, TooLittleMemory> {
        share(memory, &ROLES.map(|role| (role, settings.clone())), false)
    }

    #[test]
    fn the_limit_of_direct_memory_grows_with_the_largest_message() {
        let config = [("maxMessageSize".to_owned(), (16 << 20).to_string())].into();
        let small = Share { heap: Size::mib(256), direct: Size::mib(384) };
        let found = with_room_for_threads(small, Role::Master, &JvmSettings { config, ..JvmSettings::default() });
        assert_eq!(found.direct, Size::mib(4096));
    }

    #[test]
    fn the_page_cache_keeps_two_fifths_of_the_host() {
        for gib in [4, 8, 16, 32, 256] {
            let memory = Size::mib(gib << 10);
            let shares = shared(memory, &JvmSettings::default()).unwrap();
            let sum: u64 = shares.iter().map(|s| s.heap.0 + s.direct.0).sum();
            assert!(sum <= memory.0 / 100 * 61, "{gib} GiB: {shares:?}");
            assert!(shares[1].heap >= shares[0].heap);
        }
    }

    #[test]
    fn a_heap_that_is_set_is_taken_as_it_is() {
        let settings = JvmSettings { heap: Some(Size::mib(512)), ..JvmSettings::default() };
        let shares = shared(Size::mib(8192), &settings).unwrap();
        assert_eq!(shares[1], Share { heap: Size::mib(512), direct: Size::mib(256) });
    }

    #[test]
    fn a_pool_of_buffers_is_direct_memory_of_a_master() {
        let config = [("transientStorePoolEnable", "true"), ("transientStorePoolSize", "2")];
        let config = config.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let settings = JvmSettings { heap: Some(Size::mib(512)), config, ..JvmSettings::default() };
        let shares = shared(Size::mib(16 << 10), &settings).unwrap();
        assert_eq!([shares[1].direct, shares[2].direct], [Size::mib(256 + 2048), Size::mib(256)]);
        assert!(shared(Size::mib(4096), &settings).is_err());
    }

    #[test]
    fn brokers_behind_proxies_get_more_direct_memory_than_a_small_heap_would_bring() {
        let settings = JvmSettings { heap: Some(Size::mib(256)), ..JvmSettings::default() };
        let jvms = ROLES.map(|role| (role, settings.clone()));
        let direct = |pops| share(Size::mib(8192), &jvms, pops).unwrap()[1].direct;
        assert_eq!((direct(false), direct(true)), (Size::mib(128), Size::mib(384)));
    }

    #[test]
    fn a_host_that_is_too_small_is_refused_with_both_numbers() {
        let error = shared(Size::mib(512), &JvmSettings::default()).unwrap_err();
        assert_eq!(error.to_string(), "this host has 512 MiB, but its JVMs need 960 MiB");
    }
}
