//! The certificates and keys that instances use for TLS.

use super::{Check, Finding, Host};
use crate::{
    cluster::sync::trust,
    host::{accounts::Account, untrusted::paths},
};
use rocketmq_agent_domain::{
    language::Text,
    rocketmq::{
        properties,
        tls::{KeyFormat, Shown, config_file, enforces, key_format, shown},
    },
};
use std::{
    collections::BTreeMap,
    fs::{self, Metadata},
    io,
    os::unix::fs::MetadataExt,
    path::Path,
    time::SystemTime,
};

pub(super) static CHECK: Check = Check {
    id: "tls",
    what: Text::fixed(
        "The TLS certificates and keys of the instances exist, are usable, match each other and do not expire soon, \
           and only the instances' account can read the keys.",
        "实例在 TLS 中出示的证书和密钥存在、可用、彼此对应、只有运行它的账号能读密钥，也不会很快过期。",
    ),
    why: Text::fixed(
        "A RocketMQ process that cannot use them still starts, reports it only in its own log, and refuses every TLS \
          connection. After a certificate has expired, clients that verify it cannot connect.",
        "用不了它们的 RocketMQ 仍然启动，只在日志中说一句，然后拒绝每个 TLS 连接；证书过期后核对证书的客户端就连不上了。",
    ),
    run,
    repair: None,
};

const PUT_THERE: Text =
    Text::fixed("create it, readable by the account of the instances", "把它放到那里，让运行实例的账号能读取");

fn run(host: &Host) -> Vec<Finding> {
    let Ok(account) = host.account else { return vec![Finding::skipped(text!("see `account`", "见 `account`"))] };
    let is_5 = host.inventory.as_ref().is_ok_and(|it| it.desired.version.is_5());
    let mut findings = Vec::new();
    // Most instances of a host have the same files.
    let mut seen: Vec<(&str, Shown)> = Vec::new();
    for instance in host.instances().iter().filter(|instance| !instance.launch.role.is_jar()) {
        let (name, options) = (instance.launch.instance.as_str(), instance.launch.arguments.as_slice());
        let file = Path::new(config_file(options));
        let is_named = options.iter().any(|option| option.starts_with("-Dtls.config.file="));
        let found = match read(file, account) {
            Ok(text) => shown(options, &properties::parse(&text)),
            Err(error) => {
                if is_named {
                    let what = text!(
                        "{name}: cannot read {}: {error}; RocketMQ continues without it",
                        "{name}：无法读取 {}：{error}；没有它 RocketMQ 也会照常运行",
                        file.display()
                    );
                    findings.push(Finding::fail(what, PUT_THERE));
                }
                shown(options, &BTreeMap::new())
            }
        };
        findings.extend(host.served.get(&instance.launch.instance).and_then(|it| judge_served(name, &found, it)));
        if !seen.iter().any(|(_, other)| *other == found) {
            findings.extend(judge_port(name, &found, enforces(options), account, is_5));
            seen.push((name, found));
        }
    }
    if findings.is_empty() {
        findings.push(Finding::skipped(text!(
            "no instance has a configured certificate: each creates its own, which clients cannot verify",
            "没有给任何实例证书：每个实例都给自己造一个，别人都不认识"
        )));
    }
    findings
}

/// Returns the findings about what an instance shows over TLS.
fn judge_port(name: &str, shown: &Shown, enforces: bool, account: Option<Account>, is_5: bool) -> Vec<Finding> {
    let fix_test_mode = text!("also set tls.test.mode.enable = false", "在它旁边设置 tls.test.mode.enable = false");
    match (&shown.certificate, &shown.key) {
        (None, None) if shown.makes_its_own => Vec::new(),
        (Some(path), _) | (_, Some(path)) if shown.makes_its_own => {
            let what = text!(
                "{name}: {path} is not used, because the instance creates its own certificate (tls.test.mode.enable)",
                "{name}：没有使用 {path}：它给自己造证书（tls.test.mode.enable）"
            );
            vec![Finding::fail(what, fix_test_mode)]
        }
        (Some(certificate), Some(key)) => {
            let (certificate, key) = (Path::new(certificate), Path::new(key));
            let mut found =
                vec![judge_certificate(certificate, account), judge_key(key, shown.has_password, account, is_5)];
            if trust::is_of_another(certificate, key) {
                let what = text!("{} is not the key of {}", "{} 不是 {} 的密钥", key.display(), certificate.display());
                found.push(Finding::fail(
                    what,
                    text!(
                        "install a matching pair, then restart the instance",
                        "把同一次生成的两个文件放到那里，然后重启"
                    ),
                ));
            }
            found
        }
        _ if enforces => {
            let what = text!(
                "{name}: it has no certificate or no key, so it refuses every connection",
                "{name}：它没有证书或没有密钥可以出示，会拒绝所有人"
            );
            vec![Finding::fail(
                what,
                text!(
                    "set tls.server.certPath and tls.server.keyPath",
                    "设置 tls.server.certPath 和 tls.server.keyPath"
                ),
            )]
        }
        _ => Vec::new(),
    }
}

/// Returns a finding if an instance serves a certificate that ends before the one in its file.
fn judge_served(name: &str, shown: &Shown, served: &trust::Validity) -> Option<Finding> {
    let (path, now) = (shown.certificate.as_ref().filter(|_| !shown.makes_its_own)?, SystemTime::now());
    trust::validity(Path::new(path)).ok().filter(|file| served.until() < file.until())?;
    let what = text!("{name} still serves an older certificate than {path}", "{name} 出示的证书仍比 {path} 旧");
    let fix = text!(
        "run `rocketmq-agent restart {name}`: RocketMQ reloads a certificate only with a new key",
        "运行 `rocketmq-agent restart {name}`：RocketMQ 只在密钥也更换时才重新加载证书"
    );
    Some(if served.holds(now) { Finding::warn(what, fix) } else { Finding::fail(what, fix) })
}

fn judge_certificate(path: &Path, account: Option<Account>) -> Finding {
    let shown = path.display();
    if let Err(error) = read(path, account) {
        return unreadable(path, &error);
    }
    let now = SystemTime::now();
    match trust::validity(path) {
        Err(error) => Finding::fail(
            error.to_string(),
            text!("put a certificate in PEM format there", "把 PEM 格式的证书放到那里"),
        ),
        Ok(validity) => match (validity.holds(now), validity.remark(now)) {
            (true, None) => {
                Finding::ok(text!("{shown} is valid for another {}", "{shown} 还有{}有效", validity.left(now)))
            }
            (true, Some(_)) => Finding::warn(
                text!("{shown} expires in {}", "{shown} 还有{}就到期", validity.left(now)),
                text!(
                    "replace it and its key (docs/operate/secure.md)",
                    "按 docs/operate/secure.md 所说，把新的证书和它的密钥放到那里"
                ),
            ),
            _ => Finding::fail(
                text!("{shown} has expired or is not valid yet", "{shown} 现在无效"),
                text!("replace it", "把新的放到那里"),
            ),
        },
    }
}

fn judge_key(path: &Path, has_password: bool, account: Option<Account>, is_5: bool) -> Finding {
    let shown = path.display();
    let (text, file) = match read(path, account).and_then(|text| Ok((text, fs::metadata(path)?))) {
        Ok(found) => found,
        Err(error) => return unreadable(path, &error),
    };
    if is_open(&file, account) {
        return Finding::fail(
            text!("{shown} can be read by other users", "别人可以读 {shown}"),
            text!("run chown rocketmq and chmod 600 on it", "把它 chown 给 rocketmq，并 chmod 600"),
        );
    }
    let to_pkcs8 = || format!("openssl pkcs8 -topk8 -nocrypt -in {shown} -out NEW");
    match key_format(&String::from_utf8_lossy(&text)) {
        None => Finding::fail(
            text!("{shown} holds no private key", "{shown} 里没有私钥"),
            text!("put the key there in PEM format", "把 PEM 格式的私钥放到那里"),
        ),
        Some(KeyFormat::Encrypted) if !has_password => Finding::fail(
            text!(
                "{shown} has a password, but tls.server.keyPassword is not set",
                "{shown} 有密码，却没有写 tls.server.keyPassword"
            ),
            to_pkcs8(),
        ),
        Some(KeyFormat::Other) if is_5 => Finding::warn(
            text!(
                "{shown} is not in PKCS#8 format: RocketMQ 5.5.0 accepts it, but other releases may not",
                "{shown} 不是 PKCS#8：见过 5.5.0 接受它，别的版本未必"
            ),
            to_pkcs8(),
        ),
        Some(KeyFormat::Other) => Finding::fail(
            text!(
                "{shown} is not in PKCS#8 format: RocketMQ 4.9.4 exits with such a key",
                "{shown} 不是 PKCS#8：见过 4.9.4 因为这样的密钥而退出"
            ),
            to_pkcs8(),
        ),
        Some(KeyFormat::Pkcs8 | KeyFormat::Encrypted) => {
            Finding::ok(text!("{shown} is a usable key", "{shown} 是可以使用的密钥"))
        }
    }
}

fn unreadable(path: &Path, error: &io::Error) -> Finding {
    let fix = match error.kind() {
        io::ErrorKind::NotFound => PUT_THERE,
        _ => text!("make it readable by the account of the instances", "让运行实例的账号能读取它"),
    };
    Finding::fail(text!("{} cannot be read: {error}", "无法读取 {}：{error}", path.display()), fix)
}

/// Reads a file, if the account could read it too. This process can read almost everything.
fn read(path: &Path, account: Option<Account>) -> io::Result<Vec<u8>> {
    if let Some(account) = account {
        let path = path.canonicalize()?;
        for (at, needed) in path.ancestors().zip([0o4].into_iter().chain(std::iter::repeat(0o1))) {
            if !may(&fs::metadata(at)?, account, needed) {
                let of = text!("user id {} has no access to {}", "用户 id {} 进不了 {}", account.uid, at.display());
                return Err(io::Error::new(io::ErrorKind::PermissionDenied, of));
            }
        }
    }
    paths::read(path)
}

/// Returns whether the account has a permission. `needed` is one octal digit of a mode.
fn may(file: &Metadata, account: Account, needed: u32) -> bool {
    let shift = match (file.uid() == account.uid, file.gid() == account.gid) {
        (true, _) => 6,
        (_, true) => 3,
        _ => 0,
    };
    file.mode() >> shift & needed == needed
}

/// Returns whether others than root and the account can read the file.
fn is_open(file: &Metadata, account: Option<Account>) -> bool {
    let owner = account.map_or(rustix::process::geteuid().as_raw(), |account| account.uid);
    let group_is_its = account.is_some_and(|account| account.gid == file.gid());
    let of_others = if group_is_its { 0o007 } else { 0o077 };
    file.mode() & of_others != 0 || (file.uid() != 0 && file.uid() != owner)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::maintenance::doctor::CheckStatus;
    use base64::{Engine, engine::general_purpose::STANDARD};
    use std::{os::unix::fs::PermissionsExt, path::PathBuf, time::Duration};

    fn pem(kind: &str, bytes: &[u8]) -> String {
        format!("-----BEGIN {kind}-----\n{}\n-----END {kind}-----\n", STANDARD.encode(bytes))
    }

    struct Files(tempfile::TempDir);

    impl Files {
        /// Creates a certificate that is valid for so many days, and its key.
        fn new(days: i64) -> Self {
            let dir = tempfile::tempdir().unwrap();
            let key = rcgen::KeyPair::generate().unwrap();
            let mut certificate = rcgen::CertificateParams::new(vec!["broker".to_owned()]).unwrap();
            let now = SystemTime::now();
            let day = Duration::from_secs(24 * 3600);
            let end = if days < 0 { now - day * days.unsigned_abs() as u32 } else { now + day * days as u32 };
            (certificate.not_before, certificate.not_after) = ((now - 400 * day).into(), end.into());
            // Any authority will do, because nobody checks it.
            let authority = rcgen::KeyPair::generate().unwrap();
            let issuer = rcgen::Issuer::new(rcgen::CertificateParams::default(), authority);
            let made = certificate.signed_by(&key, &issuer).unwrap();
            fs::write(dir.path().join("cert.pem"), pem("CERTIFICATE", made.der())).unwrap();
            fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o700)).unwrap();
            let files = Self(dir);
            files.key(&pem("PRIVATE KEY", &key.serialize_der()), 0o600);
            files
        }

        fn path(&self, name: &str) -> PathBuf {
            self.0.path().join(name)
        }

        fn key(&self, pem: &str, mode: u32) {
            fs::write(self.path("key.pem"), pem).unwrap();
            fs::set_permissions(self.path("key.pem"), fs::Permissions::from_mode(mode)).unwrap();
        }

        fn pem(&self) -> String {
            fs::read_to_string(self.path("key.pem")).unwrap()
        }

        fn verdicts(&self) -> [CheckStatus; 2] {
            let key = judge_key(&self.path("key.pem"), false, None, true);
            [judge_certificate(&self.path("cert.pem"), None).verdict, key.verdict]
        }
    }

    #[test]
    fn a_certificate_is_told_of_before_it_runs_out_and_refused_afterwards() {
        for (days, verdict) in [(200, CheckStatus::Ok), (20, CheckStatus::Warn), (-1, CheckStatus::Fail)] {
            assert_eq!(Files::new(days).verdicts(), [verdict, CheckStatus::Ok], "{days} days");
        }
        let files = Files::new(200);
        fs::write(files.path("cert.pem"), "nothing\n").unwrap();
        assert_eq!(files.verdicts()[0], CheckStatus::Fail);
    }

    #[test]
    fn a_key_is_for_one_account_and_in_a_format_that_is_taken() {
        let files = Files::new(200);
        let pem = files.pem();
        let kind = |kind: &str| pem.replace(" PRIVATE KEY", &format!(" {kind} PRIVATE KEY"));
        for (pem, mode, verdict) in [
            (pem.clone(), 0o400, CheckStatus::Ok),
            (pem.clone(), 0o640, CheckStatus::Fail),
            (kind("RSA"), 0o600, CheckStatus::Warn),
            (kind("ENCRYPTED"), 0o600, CheckStatus::Fail),
            ("none".to_owned(), 0o600, CheckStatus::Fail),
        ] {
            files.key(&pem, mode);
            assert_eq!(files.verdicts()[1], verdict, "{mode:o} {pem}");
        }
        files.key(&kind("ENCRYPTED"), 0o600);
        assert_eq!(judge_key(&files.path("key.pem"), true, None, true).verdict, CheckStatus::Ok);
        files.key(&kind("RSA"), 0o600);
        assert_eq!(judge_key(&files.path("key.pem"), false, None, false).verdict, CheckStatus::Fail);
    }

    #[test]
    fn a_key_that_is_not_of_the_certificate_is_named() {
        let files = Files::new(200);
        let shown = Shown {
            certificate: Some(files.path("cert.pem").display().to_string()),
            key: Some(files.path("key.pem").display().to_string()),
            has_password: false,
            makes_its_own: false,
        };
        let said = || judge_port("broker-a", &shown, true, None, true);
        assert!(said().iter().all(|it| it.verdict == CheckStatus::Ok), "{:?}", said());
        files.key(&Files::new(200).pem(), 0o600);
        let named: Vec<Finding> = said().into_iter().filter(|it| it.verdict == CheckStatus::Fail).collect();
        assert!(named.len() == 1 && named[0].what.contains("key.pem is not the key of "), "{named:?}");
    }

    #[test]
    fn what_the_account_cannot_read_is_named_with_the_folder_that_is_closed() {
        let files = Files::new(200);
        let stranger = Account { uid: 3000, gid: 3000 };
        let said = judge_certificate(&files.path("cert.pem"), Some(stranger));
        let closed = files.0.path().canonicalize().unwrap();
        assert_eq!(said.verdict, CheckStatus::Fail);
        assert!(said.what.contains(&format!("user id 3000 has no access to {}", closed.display())), "{}", said.what);
    }

    #[test]
    fn a_certificate_that_is_not_used_is_named_and_so_is_one_that_is_missing() {
        let shown = |certificate: bool, makes_its_own| Shown {
            certificate: certificate.then(|| "/c".to_owned()),
            key: None,
            has_password: false,
            makes_its_own,
        };
        let said = |shown: Shown, enforces| judge_port("broker-a", &shown, enforces, None, true);
        assert!(said(shown(false, true), true).is_empty());
        assert!(said(shown(true, true), false)[0].what.contains("/c is not used"));
        assert!(said(shown(true, false), true)[0].what.contains("refuses every connection"));
        assert!(said(shown(false, false), false).is_empty());
    }
}
