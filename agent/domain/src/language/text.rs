//! A text in English and Chinese.

use super::{Language, OuterScope, SCOPE, with_commands};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{
    borrow::Cow,
    cmp::Ordering,
    fmt,
    hash::{Hash, Hasher},
    ops::Deref,
};

/// A text in both languages. It is printed in the current one. Comparisons look at the English words.
#[derive(Clone, Default)]
pub struct Text {
    english: Cow<'static, str>,
    /// `None` if it is the same: a name, a number, or the words of others.
    chinese: Option<Cow<'static, str>>,
}

/// A text that is being printed, in one language after the other. [`text!`](crate::text) uses it instead of closures,
/// which cost the compiler several functions for each of thousands of texts.
pub struct Draft {
    english: String,
    _outer: OuterScope,
}

impl Draft {
    /// Switches the thread to English.
    #[inline(never)]
    pub fn begin() -> Self {
        Self { english: String::new(), _outer: OuterScope(SCOPE.replace(Language::English.scope())) }
    }

    /// Takes the English version, and switches the thread to Chinese.
    #[inline(never)]
    pub fn english(self, english: String) -> Self {
        SCOPE.set(Language::Chinese.scope());
        Self { english, ..self }
    }

    /// Takes the Chinese version, and gives the thread its language back.
    pub fn chinese(self, chinese: String) -> Text {
        let [english, chinese] = [self.english, chinese].map(|text| match with_commands(&text) {
            Cow::Owned(changed) => changed,
            Cow::Borrowed(_) => text,
        });
        let chinese = (english != chinese).then_some(Cow::Owned(chinese));
        Text { english: Cow::Owned(english), chinese }
    }
}

impl Text {
    /// Makes a text without values, for a table.
    pub const fn fixed(english: &'static str, chinese: &'static str) -> Self {
        Self { english: Cow::Borrowed(english), chinese: Some(Cow::Borrowed(chinese)) }
    }

    /// Makes a text from what prints it in each language.
    pub fn new(english: impl FnOnce() -> String, chinese: impl FnOnce() -> String) -> Self {
        Draft::begin().english(english()).chinese(chinese())
    }

    /// Prints a value in both languages.
    pub fn of(shown: &(impl fmt::Display + ?Sized)) -> Self {
        Self::new(|| shown.to_string(), || shown.to_string())
    }

    /// Joins texts, in each language on its own.
    pub fn join<T: Deref<Target = str>>(texts: &[T], between: &str) -> Self {
        let joined = || texts.iter().map(Deref::deref).collect::<Vec<_>>().join(between);
        Self::new(joined, joined)
    }

    /// Returns the text in one language.
    pub fn in_language(&self, language: Language) -> &str {
        match (language, &self.chinese) {
            (Language::Chinese, Some(chinese)) => chinese,
            _ => &self.english,
        }
    }

    /// Writes the text with both versions, for another agent or a command.
    pub fn to_answer(&self) -> String {
        // A string or a map of strings always has a JSON form.
        super::in_both(|| serde_json::to_string(self)).unwrap_or_default()
    }

    /// Reads what [`Text::to_answer`] wrote. Anything else is the answer of an older agent, word for word.
    pub fn of_answer(answer: &str) -> Self {
        serde_json::from_str(answer).unwrap_or_else(|_| answer.into())
    }

    /// Returns the text with both versions changed in the same way.
    pub fn map(self, change: impl Fn(&str) -> String) -> Self {
        let chinese = self.chinese.map(|chinese| Cow::Owned(change(&chinese)));
        Self { english: Cow::Owned(change(&self.english)), chinese }
    }
}

impl Deref for Text {
    type Target = str;
    fn deref(&self) -> &str {
        self.in_language(Language::current())
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self)
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.english, f)
    }
}

impl std::error::Error for Text {}

impl From<String> for Text {
    fn from(text: String) -> Self {
        Self { english: Cow::Owned(text), chinese: None }
    }
}

impl From<&str> for Text {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<&String> for Text {
    fn from(text: &String) -> Self {
        text.as_str().into()
    }
}

impl From<Text> for String {
    fn from(text: Text) -> Self {
        text.to_string()
    }
}

impl PartialEq for Text {
    fn eq(&self, other: &Self) -> bool {
        self.english == other.english
    }
}

impl Eq for Text {}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Text {
    fn cmp(&self, other: &Self) -> Ordering {
        self.english.cmp(&other.english)
    }
}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.english.hash(state);
    }
}

impl PartialEq<str> for Text {
    fn eq(&self, other: &str) -> bool {
        self.english == other
    }
}

impl PartialEq<&str> for Text {
    fn eq(&self, other: &&str) -> bool {
        self.english == *other
    }
}

/// How a text with two versions is written for another agent.
#[derive(Serialize, Deserialize)]
struct Versions<'t> {
    en: Cow<'t, str>,
    zh: Cow<'t, str>,
}

impl Serialize for Text {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.chinese {
            Some(chinese) if SCOPE.get().both => {
                Versions { en: self.english.as_ref().into(), zh: chinese.as_ref().into() }.serialize(serializer)
            }
            _ => serializer.serialize_str(&self.english),
        }
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        /// An older agent sends English only.
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Written {
            Both(Versions<'static>),
            One(String),
        }
        Ok(match Written::deserialize(deserializer)? {
            Written::Both(Versions { en, zh }) => Self { english: en, chinese: Some(zh) },
            Written::One(text) => text.into(),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::{super::in_both, *};
    use crate::text;

    #[derive(Debug, thiserror::Error)]
    #[error("{}", text!("cannot open {name}", "打不开 {name}"))]
    struct Failed {
        name: String,
        #[source]
        source: Full,
    }

    #[derive(Debug, thiserror::Error)]
    #[error("{}", text!("the disk is full", "磁盘满了"))]
    struct Full;

    #[test]
    fn a_text_is_printed_in_the_language_of_its_reader_and_so_are_values_inside() {
        let (count, full) = (3, Full);
        let said = text!("{count} times: {full}", "{full}，{count} 次");
        assert_eq!(said.to_string(), "3 times: the disk is full");
        assert_eq!(Language::Chinese.within(|| said.to_string()), "磁盘满了，3 次");
        assert_eq!(Language::current(), Language::English);
    }

    #[test]
    fn an_error_and_its_causes_are_printed_in_one_language() {
        let error = Failed { name: "x".to_owned(), source: Full };
        let chain = || crate::vocabulary::chain(&error);
        assert_eq!(chain(), "cannot open x: the disk is full");
        assert_eq!(chain().in_language(Language::Chinese), "打不开 x：磁盘满了");
    }

    #[test]
    fn json_is_english_and_another_agent_gets_both() {
        let said = [text!("yes", "是"), "vm1".into()];
        let json = || serde_json::to_string(&said).unwrap();
        assert_eq!(json(), r#"["yes","vm1"]"#);
        let both = in_both(json);
        assert_eq!(both, r#"[{"en":"yes","zh":"是"},"vm1"]"#);
        assert_eq!(serde_json::from_str::<[Text; 2]>(&both).unwrap(), said);
        assert_eq!(serde_json::from_str::<[Text; 2]>(&json()).unwrap()[0], "yes");
    }
}
