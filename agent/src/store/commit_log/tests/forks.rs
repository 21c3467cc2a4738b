use super::*;
use rocketmq_agent_domain::rocketmq::commit_log::Extent;

const SIZE: usize = 200;

/// Returns a log with one message for each letter, which is its body.
fn lettered(letters: &str) -> Vec<u8> {
    letters.bytes().enumerate().flat_map(|(at, letter)| message((at * SIZE) as u64, SIZE, letter)).collect()
}

fn extent(log: &[u8]) -> Extent {
    Extent { min: Some(0), end: log.len() as u64, running: true, ..Extent::default() }
}

/// Returns where a slave leaves a master that forked behind its third message, and the bodies that it sets aside.
fn left(master: &[u8], slave: &[u8]) -> Option<(u64, String)> {
    let dir = tempfile::tempdir().unwrap();
    let (remote, local) = (store(&dir.path().join("master"), master), store(&dir.path().join("slave"), slave));
    let pair = Pair { local: &local, side: Side::Slave, remote: &remote };
    wait(async {
        let from = fork(&pair, &[3 * SIZE as u64], &extent(master), &extent(slave)).await.unwrap()?;
        let tail = lost_branch(&local, &remote, from..slave.len() as u64, None).await.unwrap();
        local.copy_out(tail.late.ranges, dir.path().join("aside")).await.unwrap();
        let aside = fs::read(dir.path().join("aside")).unwrap();
        Some((from, aside.chunks(SIZE).map(|message| char::from(message[100])).collect()))
    })
}

#[test]
fn a_slave_that_is_a_prefix_or_follows_has_no_other_branch() {
    for slave in ["ab", "abc", "abcX", "abcXYZ"] {
        assert_eq!(left(&lettered("abcXYZ"), &lettered(slave)), None, "{slave}");
    }
}

#[test]
fn a_slave_sets_aside_what_it_has_behind_the_fork() {
    assert_eq!(left(&lettered("abcXYZ"), &lettered("abcde")), Some((600, "de".to_owned())));
    assert_eq!(left(&lettered("abc"), &lettered("abcde")), Some((600, "de".to_owned())));
}

#[test]
fn what_a_slave_copied_behind_its_own_tail_is_not_set_aside() {
    assert_eq!(left(&lettered("abcUVWXYZ"), &lettered("abcdeWXY")), Some((600, "de".to_owned())));
}

#[test]
fn a_last_message_with_a_blank_page_on_the_master_is_set_aside_too() {
    let mut master = lettered("abcXYZ");
    master[590..600].fill(0);
    assert_eq!(left(&master, &lettered("abc")), Some((400, "c".to_owned())));
}

#[test]
fn a_tail_is_split_at_the_time_of_a_promotion() {
    let dir = tempfile::tempdir().unwrap();
    let [master, slave] = ["abXY", "abcde"].map(|letters| store(&dir.path().join(letters), &lettered(letters)));
    // The helper stores a message 5000 ms after its offset.
    let tail = wait(lost_branch(&slave, &master, 400..1000, Some(Timestamp(5_600)))).unwrap();
    assert_eq!([&tail.early.ranges[..], &tail.late.ranges[..]].concat(), [400..800, 800..1000]);
    assert_eq!(tail.queues, [(("Top".to_owned(), 0), 3)].into());
    assert_eq!(wait(slave.queues_at(400)).unwrap(), tail.queues);
}

#[test]
fn a_slave_that_has_deleted_the_fork_sets_the_rest_of_its_branch_aside() {
    let dir = tempfile::tempdir().unwrap();
    let [master, slave] = [1, 2].map(|fill| store(&dir.path().join(fill.to_string()), &log(&[2000; 3], fill)));
    fs::remove_file(dir.path().join(format!("2/{:020}", 0))).unwrap();
    let whole = extent(&log(&[2000; 3], 1));
    for (local, remote) in [(&master, &slave), (&slave, &master)] {
        assert_eq!(wait(departure(local, remote, &[2000], &whole, whole.end)).unwrap(), Some(2000));
    }
    let tail = wait(lost_branch(&slave, &master, 2000..whole.end, None)).unwrap();
    assert_eq!(tail.late.ranges.first(), Some(&(FILE..whole.end)));
}
