//! The rules for `rocketmq.source` and its checksum.

use super::{Release, ReleaseSource, checks::judge_absolute};
use crate::{
    cluster_file::{At, ClusterFile, ReleaseFile, problem::Problems},
    rocketmq::acl::Generation,
};

pub(super) fn read_source(file: &ClusterFile, problems: &mut Problems<'_>) -> Option<ReleaseSource> {
    judge_absolute(file.base_dir.as_ref(), "cluster.base_dir", problems);
    judge_absolute(file.java_home.as_ref(), "rocketmq.java_home", problems);
    for (index, host) in file.hosts.iter().enumerate() {
        judge_absolute(host.base_dir.as_ref(), &format!("host[{index}].base_dir"), problems);
        judge_absolute(host.java_home.as_ref(), &format!("host[{index}].java_home"), problems);
    }
    read("rocketmq", file.source.as_ref(), file.sha512.as_ref(), problems)
}

/// Returns the release of a section that has its own. Without a `source`, it is that of the cluster with the other number.
pub(super) fn of_section(
    section: &str,
    own: &ReleaseFile,
    file: &ClusterFile,
    problems: &mut Problems<'_>,
) -> Option<Release> {
    let (version, of_cluster) = (&own.version, file.version.as_ref()?.value);
    if version.value.major != of_cluster.major {
        problems.add(
            version.at,
            "unlike-release",
            format!("{section}.version"),
            text!(
                "RocketMQ {} and {of_cluster} cannot run in one cluster for long",
                "RocketMQ {} 和 {of_cluster} 不能长期在一个集群中运行",
                version.value
            ),
            text!(
                "use a {}.x release, or change rocketmq.version",
                "用 {}.x 的版本，或改 rocketmq.version",
                of_cluster.major
            ),
        );
        return None;
    }
    let has_other_acl = Generation::for_version(version.value) != Generation::for_version(of_cluster);
    if has_other_acl && file.acl.is_some() && section != "namesrv" {
        let what = text!(
            "has other access control than {of_cluster}, so this group may admit everybody",
            "的访问控制与 {of_cluster} 不同，这个组可能接纳所有人"
        );
        let fix = text!("upgrade the whole cluster", "请升级整个集群");
        problems.warn(version.at, "ends-promise", format!("{section}.version"), what, fix);
    }
    let (old, new) = (of_cluster.to_string(), version.value.to_string());
    let derived = file.source.as_ref().filter(|source| source.value.contains(&old));
    let derived = derived.map(|source| At { value: source.value.replace(&old, &new), at: version.at });
    if derived.is_none() && own.source.is_none() && file.source.is_some() {
        problems.add(
            version.at,
            "missing-key",
            format!("{section}.source"),
            text!("rocketmq.source does not have the number of the release in it", "rocketmq.source 里没有版本号"),
            text!("add the source of this release", "加上这个版本的 source"),
        );
        return None;
    }
    let source = read(section, own.source.as_ref().or(derived.as_ref()), own.sha512.as_ref(), problems);
    Some(Release { version: version.value, source })
}

/// Reads `source` and `sha512` of a section.
fn read(
    section: &str,
    source: Option<&At<String>>,
    sum: Option<&At<String>>,
    problems: &mut Problems<'_>,
) -> Option<ReleaseSource> {
    let key = |name: &str| format!("{section}.{name}");
    let digits = sum.and_then(|sum| sha512(&sum.value));
    if let (Some(sum), None) = (sum, &digits) {
        problems.add(
            sum.at,
            "bad-sha512",
            key("sha512"),
            text!("must be 128 hexadecimal digits", "必须是 128 个十六进制数字"),
            text!("paste it from the release's .sha512 file at Apache", "请从 Apache 发布的 .sha512 文件中粘贴"),
        );
    }
    let source = source?;
    if source.value.starts_with("http://") && sum.is_none() {
        let what = text!(
            "anybody on the network path can change a download over plain http",
            "网络路径上的任何人都能改动经明文 http 下载的内容"
        );
        problems.add(
            source.at,
            "http-without-sha512",
            key("source"),
            what,
            text!("add {section}.sha512, or use https", "加上 {section}.sha512，或用 https"),
        );
    } else {
        judge_location(source, &key("source"), problems);
    }
    if source.value.starts_with("https://") && sum.is_none() {
        let what = text!(
            "without a checksum, whoever controls this server decides what the brokers run",
            "没有校验和时，控制这个服务器的人决定 broker 运行什么"
        );
        problems.warn(
            source.at,
            "https-without-sha512",
            key("source"),
            what,
            text!("add {section}.sha512", "加上 {section}.sha512"),
        );
    }
    Some(ReleaseSource { location: source.value.clone(), sha512: digits })
}

/// Returns the digits of a SHA-512 in lower case. The text may be a whole `.sha512` file: `FILE: DIGITS` in groups and lines,
/// as `gpg --print-md` writes it for RocketMQ's releases; `DIGITS  FILE` of `sha512sum`; or `SHA512 (FILE) = DIGITS`.
fn sha512(text: &str) -> Option<String> {
    let is_sum = |digits: &String| digits.len() == 128 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    let after_name = text.rsplit([':', '=']).next()?.split_whitespace().collect();
    let before_name = text.split_whitespace().next().filter(|_| text.trim().lines().count() == 1).map(str::to_owned);
    let is_one = text.matches([':', '=']).count() <= 1;
    [after_name].into_iter().chain(before_name).find(is_sum).filter(|_| is_one).map(|it| it.to_ascii_lowercase())
}

pub(super) fn judge_location(source: &At<String>, key: &str, problems: &mut Problems<'_>) {
    if !["/", "https://", "http://"].iter().any(|begin| source.value.starts_with(begin)) {
        let what = text!("must be an absolute path or an http(s) URL", "必须是绝对路径或 http(s) URL");
        problems.add(
            source.at,
            "bad-source",
            key,
            what,
            text!("the value is \"{}\"", "这里写的是 \"{}\"", source.value),
        );
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::topology;

    #[test]
    fn a_checksum_is_taken_as_it_is_published() {
        let (sum, group) = ("0123abcd".repeat(16), "0123ABCD ");
        let gpg = format!("rocketmq-all-5.5.0-bin-release.zip: \n{}\n   {}\n", group.repeat(8), group.repeat(8));
        for text in [&sum, &gpg, &group.repeat(16), &format!("{sum}  a.zip\n"), &format!("SHA512 (a.zip) = {sum}")] {
            assert_eq!(super::sha512(text).as_ref(), Some(&sum), "{text}");
        }
        for text in [String::new(), group.repeat(15), group.repeat(17), gpg.repeat(2), format!("{sum}  a\n{sum}  b")] {
            assert_eq!(super::sha512(&text), None, "{text}");
        }
    }

    #[test]
    fn a_release_from_a_server_is_warned_of_until_it_has_a_checksum() {
        let rules = |source: &str| {
            let text = format!(
                "[cluster]\nname = \"c1\"\nmode = \"single\"\n[rocketmq]\nversion = \"5.5.0\"\n{source}\n\
                 [[host]]\nname = \"vm1\"\naddress = \"10.0.0.1\"\n"
            );
            topology::read(&text).map(|topology| topology.warnings.into_iter().map(|it| it.rule).collect::<Vec<_>>())
        };
        let sum = format!("sha512 = \"{}\"", "0a".repeat(64));
        assert_eq!(rules("source = \"https://a/r.zip\"").unwrap(), ["https-without-sha512"]);
        assert!(rules(&format!("source = \"https://a/r.zip\"\n{sum}")).unwrap().is_empty());
        assert!(rules(&format!("source = \"http://a/r.zip\"\n{sum}")).unwrap().is_empty());
        assert!(rules("source = \"http://a/r.zip\"").is_err());
        assert!(rules("source = \"/opt/r.zip\"").unwrap().is_empty());
    }
}
