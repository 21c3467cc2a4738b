//! A cluster file for readers outside its hosts. A free-form key, option or variable can hold a password under any name,
//! so its value is shown only if it is known to be harmless.

use crate::{
    rocketmq::catalogue,
    vocabulary::{blanked, is_secret},
};
use std::ops::Range;
use toml::de::{DeTable, DeValue};

/// The text without such values, and the values, which other files repeat.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Concealed {
    pub text: String,
    pub values: Vec<String>,
}

/// Takes the text that the parser gets ([`super::saved`]).
pub fn concealed(text: &str) -> Concealed {
    let mut found = Vec::new();
    search(DeTable::parse_recoverable(text).0.get_ref(), "", &mut found);
    found.sort_by_key(|(span, ..)| std::cmp::Reverse(span.start));
    let mut shown = text.to_owned();
    for (span, kept, _) in found.iter().filter(|(span, ..)| text.get(span.clone()).is_some()) {
        shown.replace_range(span.clone(), &format!("\"{kept}…\""));
    }
    Concealed { text: blanked(&shown), values: found.into_iter().map(|(.., value)| value).collect() }
}

/// Where a value stands, the part of it that stays, and the part that goes.
type Hidden = (Range<usize>, String, String);

/// `within` is the free-form table that this one is, or lies in.
fn search(table: &DeTable<'_>, within: &str, found: &mut Vec<Hidden>) {
    for (key, value) in table {
        let (key, span): (&str, _) = (key.get_ref(), value.span());
        let within_it = if within.is_empty() && ["config", "environment"].contains(&key) { key } else { within };
        let text = match value.get_ref() {
            DeValue::Table(table) => {
                search(table, within_it, found);
                continue;
            }
            DeValue::Array(all) if within.is_empty() => {
                for it in all {
                    match it.get_ref() {
                        DeValue::Table(table) => search(table, "", found),
                        DeValue::String(option) if key == "java_options" => found.extend(of_option(it.span(), option)),
                        _ => {}
                    }
                }
                continue;
            }
            DeValue::Boolean(_) => continue,
            DeValue::String(text) if key == "java_options" => {
                found.extend(
                    text.split_whitespace()
                        .find_map(|it| of_option(span.clone(), it))
                        .map(|_| (span, String::new(), text.to_string())),
                );
                continue;
            }
            DeValue::String(text) => text.to_string(),
            DeValue::Integer(number) => number.as_str().to_owned(),
            _ => String::new(),
        };
        if !within.is_empty() && !is_harmless(within, key, &text) {
            found.push((span, String::new(), text));
        }
    }
}

pub(crate) fn is_harmless(within: &str, key: &str, value: &str) -> bool {
    if within == "environment" {
        return ["TZ", "LANG", "LC_ALL", "MALLOC_ARENA_MAX"].contains(&key);
    }
    let is_word = value.chars().all(|it| it.is_ascii_uppercase() || it == '_') || ["true", "false"].contains(&value);
    let is_plain = is_word || is_amount(value) || ["messageDelayLevel", "deleteWhen"].contains(&key);
    is_plain && catalogue::every_key().any(|it| it.name == key) && !is_secret(key)
}

/// Returns whether a text is a number, perhaps with the letter of a unit.
fn is_amount(text: &str) -> bool {
    text.trim_end_matches(['k', 'K', 'm', 'M', 'g', 'G']).parse::<f64>().is_ok()
}

fn of_option(span: Range<usize>, option: &str) -> Option<Hidden> {
    let (name, value) = option.split_at(option.find('=')? + 1);
    let is_known = ["-XX:", "-Dtls.server.mode=", "-Dtls.enable=", "-Drocketmq."].iter().any(|it| name.starts_with(it));
    let is_plain = is_amount(value) || ["true", "false", "enforcing", "permissive", "disabled"].contains(&value);
    let name = name.replace(['"', '\\'], "");
    (!is_known || !is_plain || is_secret(&name)).then(|| (span, name, value.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_values_that_are_known_to_be_harmless_are_shown() {
        let text = "[broker]\nheap = \"4G\"\njava_options = [\"-Xss1m\", \"-Dapm.id=made-up-a\", \"-XX:MaxGCPauseMillis=50\"]\n\
            [broker.config]\nfileReservedTime = 48\nflushDiskType = \"SYNC_FLUSH\"\nmetricsLabel = \"made-up-b\"\n\
            [[host]]\nname = \"vm1\"\nbroker.environment = { TZ = \"UTC\", DB_PIN = 135790, DB_PWD = 'made-up-c' }\n";
        let Concealed { text: shown, mut values } = concealed(text);
        values.sort();
        assert_eq!(values, ["135790", "made-up-a", "made-up-b", "made-up-c"]);
        let expected = text.replace("made-up-a", "…").replace("made-up-b", "…").replace("'made-up-c'", "\"…\"");
        assert_eq!(shown, expected.replace("135790", "\"…\""));
    }
}
