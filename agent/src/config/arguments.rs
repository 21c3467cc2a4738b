//! Reads a command line as it was pasted from a web page or typed with an input method.

use clap::{
    ArgMatches, Command,
    error::{ContextKind, ContextValue},
};
use rocketmq_agent_domain::vocabulary::{in_ascii, typed};
use std::ffi::OsString;

/// Parses arguments. Only one that clap refuses is read again as it was meant, so paths and messages stay as they are.
///
/// # Errors
/// An argument is wrong however it is read. The error quotes it as it was typed.
pub fn matches(mut command: Command, mut arguments: Vec<OsString>) -> Result<ArgMatches, clap::Error> {
    // A command that takes a word would take such an option for that word.
    for at in 1..arguments.len() {
        let is_value = arguments[at - 1].to_string_lossy().starts_with('-');
        let word = arguments[at].to_str().filter(|it| !is_value && !it.starts_with('-'));
        if let Some([option]) = word.map(meant).as_deref()
            && option.strip_prefix("--").is_some_and(|name| name == "help" || has_option(&command, name))
        {
            arguments[at] = option.into();
        }
    }
    let mut first: Option<(usize, clap::Error)> = None;
    loop {
        let error = match command.try_get_matches_from_mut(&arguments) {
            Ok(matches) => return Ok(matches),
            Err(error) => error,
        };
        let Some((at, word)) = refused(&error, &arguments) else { return Err(error) };
        let meant = meant(word);
        let error = first.take().filter(|(earlier, _)| *earlier == at).map_or(error, |(_, error)| error);
        if meant == [word] {
            return Err(error);
        }
        arguments.splice(at..=at, meant.into_iter().map(OsString::from));
        first = Some((at, error));
    }
}

fn has_option(command: &Command, name: &str) -> bool {
    command.get_arguments().any(|it| it.get_long() == Some(name))
        || command.get_subcommands().any(|it| has_option(it, name))
}

/// Returns the argument that an error is about, and its place.
fn refused<'a>(error: &clap::Error, arguments: &'a [OsString]) -> Option<(usize, &'a str)> {
    let kinds = [ContextKind::InvalidValue, ContextKind::InvalidSubcommand, ContextKind::InvalidArg];
    let Some(ContextValue::String(named)) = kinds.into_iter().find_map(|kind| error.get(kind)) else { return None };
    let words = || arguments.iter().enumerate().skip(1).filter_map(|(at, word)| Some((at, word.to_str()?)));
    let is_part = |word: &str| word.split_once('=').is_some_and(|(option, value)| named == option || named == value);
    words().find(|(_, word)| word == named).or_else(|| words().find(|(_, word)| word.starts_with('-') && is_part(word)))
}

/// Returns the next reading of an argument: in ASCII, and then in small letters.
fn meant(word: &str) -> Vec<String> {
    let is_option = word.chars().next().map(in_ascii) == Some('-');
    // A no-break space keeps the shell from splitting an option from its value.
    if is_option && let Some((option, value)) = word.split_once(|char: char| !char.is_ascii() && char.is_whitespace()) {
        return [option, value].into_iter().filter(|it| !it.is_empty()).map(str::to_owned).collect();
    }
    let (name, value) =
        word.split_once(['=', '＝']).filter(|_| is_option).map_or((word, None), |(name, value)| (name, Some(value)));
    let mut plain = typed(name);
    // A web page turns "--" into one dash.
    if is_option && !name.starts_with('-') && !plain.starts_with("--") && plain.len() > 2 {
        plain.insert(0, '-');
    }
    // The name comes first, so that a mistake in it changes no value.
    if plain.starts_with("--") {
        plain.make_ascii_lowercase();
    }
    let joined = |value: Option<&str>| value.map_or_else(|| plain.clone(), |value| format!("{plain}={value}"));
    let readings = [joined(value), joined(value.map(typed).as_deref())];
    // A capital letter of a short option has a meaning of its own.
    let small = (!is_option || word.starts_with("--")).then(|| word.to_ascii_lowercase());
    vec![readings.into_iter().chain(small).find(|reading| reading != word).unwrap_or_else(|| word.to_owned())]
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use clap::Arg;

    fn read(words: &[&str]) -> Result<[String; 2], String> {
        let mode = Arg::new("mode").long("mode").value_parser(["2m-2s-sync"]);
        let apply = Command::new("apply").arg(mode).arg(Arg::new("message").short('m'));
        let arguments = ["agent"].iter().chain(words).map(OsString::from).collect();
        let found = matches(Command::new("agent").subcommand(apply), arguments).map_err(|error| error.to_string())?;
        let found = found.subcommand_matches("apply").unwrap();
        Ok(["mode", "message"].map(|id| found.get_one::<String>(id).unwrap().clone()))
    }

    #[test]
    fn pasted_arguments_are_read_as_they_were_meant_and_a_message_stays() {
        for words in [
            &["Apply", "–mode", "2M-2S-SYNC", "-m", "改了，“A”"][..],
            &["apply", "--mode＝“2m－2s－sync”", "－m", "改了，“A”"],
            &["apply\r", "--mode\u{a0}2m-2s-sync\u{200b}", "-m", "改了，“A”"],
        ] {
            assert_eq!(read(words), Ok(["2m-2s-sync", "改了，“A”"].map(str::to_owned)), "{words:?}");
        }
    }

    #[test]
    fn an_option_with_a_pasted_dash_is_no_text_to_send() {
        let read = |word: &str| {
            let command = Command::new("agent").subcommand(Command::new("notify").arg(Arg::new("text")));
            matches(command, ["agent", "notify", word].map(OsString::from).into()).map_err(|error| error.kind())
        };
        assert_eq!(read("–help").unwrap_err(), clap::error::ErrorKind::DisplayHelp);
        assert!(read("–hello").is_ok());
    }

    #[test]
    fn a_mistake_in_the_name_of_an_option_leaves_its_value_alone() {
        assert_eq!(meant("--Name=Orders，"), ["--name=Orders，"]);
    }

    #[test]
    fn a_wrong_argument_is_quoted_as_it_was_typed() {
        assert!(read(&["apply", "--mode", "Single"]).unwrap_err().contains("'Single'"));
    }
}
