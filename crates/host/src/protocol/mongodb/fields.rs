//! Reads the fields of a command. Whatever is not taken is refused by name, so no option is ignored by accident.

use bson::{Bson, Document};

use super::error::{Code, Error, Result};

pub struct Fields {
    /// What the fields belong to, for messages.
    owner: String,
    rest: Document,
}

pub fn integer(value: &Bson) -> Option<i64> {
    let whole = value.as_f64().filter(|number| number.fract() == 0.0);
    value.as_i64().or(value.as_i32().map(i64::from)).or(whole.map(|number| number as i64))
}

fn into_document(value: Bson) -> Option<Document> {
    if let Bson::Document(document) = value { Some(document) } else { None }
}

impl Fields {
    pub fn new(owner: impl Into<String>, fields: Document) -> Self {
        Self { owner: owner.into(), rest: fields }
    }

    pub fn take(&mut self, name: &str) -> Option<Bson> {
        self.rest.remove(name).filter(|value| *value != Bson::Null)
    }

    fn typed<T>(&mut self, name: &str, expected: &str, read: impl FnOnce(Bson) -> Option<T>) -> Result<Option<T>> {
        let Some(value) = self.take(name) else { return Ok(None) };
        let mismatch = || Error::new(Code::TypeMismatch, format!("{name} in {} must be {expected}", self.owner));
        read(value).map(Some).ok_or_else(mismatch)
    }

    /// Reads a field that must be present, with one of the other methods.
    pub fn required<T>(&mut self, name: &str, read: fn(&mut Self, &str) -> Result<Option<T>>) -> Result<T> {
        read(self, name)?.ok_or_else(|| Error::malformed(format!("{name} is missing in {}", self.owner)))
    }

    pub fn boolean(&mut self, name: &str) -> Result<Option<bool>> {
        self.typed(name, "a boolean", |value| value.as_bool().or(integer(&value).map(|number| number != 0)))
    }

    pub fn flag(&mut self, name: &str) -> Result<bool> {
        Ok(self.boolean(name)?.unwrap_or(false))
    }

    pub fn count(&mut self, name: &str) -> Result<Option<i64>> {
        self.typed(name, "a non-negative integer", |value| integer(&value).filter(|number| *number >= 0))
    }

    /// A count for which zero means "none".
    pub fn limit(&mut self, name: &str) -> Result<Option<i64>> {
        Ok(self.count(name)?.filter(|count| *count > 0))
    }

    pub fn string(&mut self, name: &str) -> Result<Option<String>> {
        self.typed(name, "a string", |value| value.as_str().map(str::to_owned))
    }

    pub fn document(&mut self, name: &str) -> Result<Option<Document>> {
        self.typed(name, "a document", into_document)
    }

    pub fn documents(&mut self, name: &str) -> Result<Option<Vec<Document>>> {
        self.typed(name, "an array of documents", |value| match value {
            Bson::Array(values) => values.into_iter().map(into_document).collect(),
            _ => None,
        })
    }

    /// The fields of a nested document of options; none if it is absent.
    pub fn nested(&mut self, name: &str) -> Result<Self> {
        Ok(Self::new(name, self.document(name)?.unwrap_or_default()))
    }

    /// Accepts options that cannot change any result. Each caller says why.
    pub fn without_effect(&mut self, names: &[&str]) {
        for name in names {
            self.rest.remove(name);
        }
    }

    /// Refuses whatever is left.
    pub fn finish(self) -> Result<()> {
        self.rest.keys().next().map_or(Ok(()), |name| Err(Error::unsupported(format!("{name} in {}", self.owner))))
    }
}
