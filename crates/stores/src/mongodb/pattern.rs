//! `$regex`: the subset of PCRE that `regex-lite` matches in the same way.

use std::fmt::Display;

use overtake_recipes::client::stores::Value;
use regex_lite::Regex;

use super::language::Refused;

pub struct Pattern(Regex);

impl Pattern {
    /// Compiles `[pattern]` or `[pattern, options]`.
    pub fn new<T: Display>(arguments: &Value<T>) -> Result<Self, Refused> {
        let (pattern, options) = match arguments.as_list() {
            Some([Value::Text(pattern)]) => (pattern.to_string(), String::new()),
            Some([Value::Text(pattern), Value::Text(options)]) => (pattern.to_string(), options.to_string()),
            _ => return Err(Refused::Malformed("$regex and $options have to be strings".into())),
        };
        if let Some(flag) = options.chars().find(|flag| !"imsxu".contains(*flag)) {
            return Err(Refused::Malformed(format!("invalid flag in regex options: {flag}")));
        }
        // Matching is always by code point, which is what `u` asks for.
        let flags: String = "imsx".chars().filter(|flag| options.contains(*flag)).collect();
        let full = if flags.is_empty() { pattern.clone() } else { format!("(?{flags}){pattern}") };
        if full.contains("(?i") && !full.is_ascii() {
            return Err(Refused::Unknown(format!("the case-insensitive $regex /{pattern}/ with non-ASCII characters")));
        }
        match Regex::new(&full) {
            Ok(regex) => Ok(Self(regex)),
            Err(error) => Err(Refused::Unknown(format!("the $regex /{pattern}/ ({error})"))),
        }
    }

    pub fn is_match(&self, text: &str) -> bool {
        // In PCRE, `$` also matches before a final newline.
        let trimmed = text.strip_suffix('\n').filter(|_| self.0.as_str().contains('$'));
        self.0.is_match(text) || trimmed.is_some_and(|text| self.0.is_match(text))
    }
}
