//! Logging for releases that do not start without a logback file under `ROCKETMQ_HOME/conf`: all of 4.x
//! (`BrokerStartup` and `NamesrvStartup` of 4.9.4 read that path) and 5.0.0. From 5.1.0 on, the jar contains one,
//! which an option must name. A controller gets a file of the agent, which also marks its [`failed_applies`].

use super::{folders::Folders, launch::Launch};
use crate::vocabulary::{Role, Version};
use std::path::{Path, PathBuf};

const OPTION: &str = "-Drmq.logback.configurationFile=";
/// Relative to a controller's working directory.
const FAILED_APPLIES: &str = "tmp/failed-applies";

/// Logger of RocketMQ 4.x → file below `${user.home}/logs/rocketmqlogs`.
const BROKER_LOGGERS: [(&str, &str); 10] = [
    ("RocketmqRemoting", "remoting"),
    ("RocketmqStore", "store"),
    ("RocketmqStoreError", "storeerror"),
    ("RocketmqTransaction", "transaction"),
    ("RocketmqRebalanceLock", "lock"),
    ("RocketmqFilter", "filter"),
    ("RocketmqProtection", "protection"),
    ("RocketmqWaterMark", "watermark"),
    ("RocketmqCommercial", "commercial"),
    ("RocketmqConsole", "console"),
];

/// Log files roll over at this size, and this many are kept, so logs never fill a disk.
const FILE_SIZE: &str = "64MB";
const FILES_KEPT: u32 = 10;

/// Returns the name and text of the logback file, if the release needs one.
pub fn logback(version: Version, role: Role) -> Option<(&'static str, String)> {
    if version >= Version::new(5, 1, 0) {
        return None;
    }
    Some(match role {
        // Controllers and proxies run from 5.1 on.
        Role::Controller | Role::Proxy | Role::Dashboard | Role::Exporter => return None,
        Role::Namesrv => ("logback_namesrv.xml", configuration("namesrv", &[], "")),
        Role::Master | Role::Slave | Role::Member => {
            ("logback_broker.xml", configuration("broker", &BROKER_LOGGERS, ""))
        }
    })
}

/// Returns the path and text of a controller's logback file.
pub fn of_controller(folders: &Folders) -> (PathBuf, String) {
    let marks = format!(
        r#"  <appender name="failed-applies" class="ch.qos.logback.core.FileAppender">
    <file>{FAILED_APPLIES}</file>
    <append>false</append>
    <filter class="ch.qos.logback.classic.filter.ThresholdFilter"><level>ERROR</level></filter>
    <encoder><pattern>%n%nopex</pattern></encoder>
  </appender>
  <logger name="io.openmessaging.storage.dledger.statemachine.StateMachineCaller"><appender-ref ref="failed-applies"/></logger>
"#
    );
    let loggers = [("io.openmessaging.storage.dledger", "dledger"), ("RocketmqTraffic", "controller_traffic")];
    (folders.conf().join("logback_controller.xml"), configuration("controller", &loggers, &marks))
}

/// Returns the file that gets one byte whenever a running controller fails to apply its log. `None` if the cluster file
/// names another logback file.
pub fn failed_applies(launch: &Launch) -> Option<PathBuf> {
    let options = launch.arguments.iter().filter(|it| it.starts_with(OPTION));
    (options.count() == 1).then(|| launch.directory.join(FAILED_APPLIES))
}

/// Returns the option that chooses a logback file: the rendered one, or that in a NameServer's jar. Without it a JVM takes
/// the first one on its class path, the proxy's (`DefaultJoranConfiguratorExt`), which has only a broker's logs.
pub fn option(version: Version, role: Role, rendered: Option<&Path>) -> Option<String> {
    let is_in_jar = role == Role::Namesrv && version >= Version::new(5, 1, 0);
    let file = rendered.or(is_in_jar.then_some(Path::new("rmq.namesrv.logback.xml")))?;
    Some(format!("{OPTION}{}", file.display()))
}

fn configuration(main: &str, loggers: &[(&str, &str)], more: &str) -> String {
    let mut text = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<configuration>\n");
    for file in std::iter::once(main).chain(loggers.iter().map(|(_, file)| *file)) {
        text += &appender(file);
    }
    for (logger, file) in loggers {
        text += &format!(
            "  <logger name=\"{logger}\" additivity=\"false\" level=\"INFO\"><appender-ref ref=\"{file}\"/></logger>\n"
        );
    }
    text += &format!("{more}  <root level=\"INFO\"><appender-ref ref=\"{main}\"/></root>\n</configuration>\n");
    text
}

fn appender(file: &str) -> String {
    format!(
        r#"  <appender name="{file}" class="ch.qos.logback.core.rolling.RollingFileAppender">
    <file>${{user.home}}/logs/rocketmqlogs/{file}.log</file>
    <rollingPolicy class="ch.qos.logback.core.rolling.FixedWindowRollingPolicy">
      <fileNamePattern>${{user.home}}/logs/rocketmqlogs/otherdays/{file}.%i.log.gz</fileNamePattern>
      <minIndex>1</minIndex>
      <maxIndex>{FILES_KEPT}</maxIndex>
    </rollingPolicy>
    <triggeringPolicy class="ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy">
      <maxFileSize>{FILE_SIZE}</maxFileSize>
    </triggeringPolicy>
    <encoder>
      <pattern>%d{{yyyy-MM-dd HH:mm:ss.SSS}} %-5p %t - %m%n</pattern>
      <charset>UTF-8</charset>
    </encoder>
  </appender>
"#
    )
}
