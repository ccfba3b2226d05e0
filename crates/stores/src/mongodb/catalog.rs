//! Collections and their indexes: creating, listing, dropping, and choosing the index that a query scans.

use overtake_recipes::StoreError;

use super::index::{self, Index};
use super::options::{Catalog, Command, Hint};
use super::pipeline::sorting;
use super::replica::Entry;
use super::reply::Code;
use super::{Documents, Filter, Halt, Response, Value, Write, unique};
use overtake_base::names::Text;

impl Documents {
    pub(super) fn run_catalog(
        &mut self,
        command: Catalog,
        name: &'static str,
        argument: &Value,
    ) -> Result<Response, Halt> {
        let before = if self.exists(name) { self.indexes(name) } else { Vec::new() };
        Ok(match command {
            Catalog::ListIndexes | Catalog::DropIndexes if before.is_empty() => {
                return Err(Halt::Code(Code::NamespaceNotFound));
            }
            Catalog::Create => {
                self.create(name);
                Response::Done
            }
            Catalog::Drop => {
                self.drop_collection(name)?;
                Response::Count(before.len() as u32)
            }
            Catalog::DropDatabase => {
                self.collections_of(name).into_iter().try_for_each(|name| self.drop_collection(name))?;
                Response::Done
            }
            Catalog::ListCollections => {
                let names = self.collections_of(name).into_iter();
                Response::Documents(names.map(|name| Value::Text(Text::new(name))).collect())
            }
            Catalog::CreateIndex => {
                self.create_index(Index::from_specification(name, argument).ok_or(StoreError::BadRequest)?)?;
                Response::Done
            }
            Catalog::ListIndexes => Response::Documents(before.iter().map(Index::specification).collect()),
            Catalog::DropIndexes => {
                self.drop_indexes(name, argument)?;
                Response::Count(before.len() as u32)
            }
        })
    }

    fn create(&mut self, name: &'static str) {
        self.data.collections.entry(name).or_default().dropped = false;
    }

    fn exists(&self, name: &str) -> bool {
        self.data.collections.get(name).is_some_and(|collection| !collection.dropped)
            || self.settings.indexes.iter().any(|index| index.collection == name)
    }

    fn collections_of(&self, database: &str) -> Vec<&'static str> {
        let indexed = self.settings.indexes.iter().map(|index| index.collection);
        let mut names: Vec<_> = self.data.collections.keys().copied().chain(indexed).collect();
        names.retain(|name| self.exists(name) && name.split_once('.').is_some_and(|(of, _)| of == database));
        names.sort_unstable();
        names.dedup();
        names
    }

    /// A change of the catalog waits for the transactions that have written to the collection.
    fn lock_collection(&self, name: &str) -> Result<(), Halt> {
        let holder = self.open.iter().find(|open| open.writes.iter().any(|write| write.collection == name));
        holder.map_or(Ok(()), |open| Err(Halt::Waits((open.caller, open.number))))
    }

    fn drop_collection(&mut self, collection: &'static str) -> Result<(), Halt> {
        self.lock_collection(collection)?;
        let documents = self.data.documents(collection);
        let ids = documents.iter().filter_map(|document| document.at("_id").cloned());
        let writes: Vec<_> = ids.map(|id| Write { collection, id, new: None }).collect();
        if !writes.is_empty() {
            self.commit(Entry { writes, answered: None, committed: None });
        }
        self.settings.indexes.retain(|index| index.collection != collection);
        self.data.collections.entry(collection).and_modify(|collection| collection.dropped = true);
        Ok(())
    }

    fn drop_indexes(&mut self, collection: &'static str, which: &Value) -> Result<(), Halt> {
        let name = which.as_text().map(|name| name.full());
        let key = which.as_doc().and_then(sorting);
        let is_named = |index: &Index| Some(index.name()) == name || Some(&index.key) == key.as_ref();
        if is_named(&Index::of_ids(collection)) {
            return Err(Halt::Code(Code::InvalidOptions));
        }
        self.lock_collection(collection)?;
        self.create(collection);
        let all = name.as_deref() == Some("*");
        self.settings.indexes.retain(|index| index.collection != collection || !(all || is_named(index)));
        Ok(())
    }

    /// Creates an index, unless it exists or the documents violate it.
    pub(super) fn create_index(&mut self, index: Index) -> Result<(), Halt> {
        if index.key == Index::of_ids(index.collection).key {
            return Ok(());
        }
        for other in self.indexes(index.collection) {
            // An index that the scenario declares has no name of its own to disagree about.
            let is_declared = other.name.is_none() || index.name.is_none();
            match (other.is_equivalent(&index), other.name() == index.name()) {
                (true, same_name) if is_declared || (same_name && other.ttl == index.ttl) => return Ok(()),
                (true, _) => return Err(Halt::Code(Code::IndexOptionsConflict)),
                (false, true) if !is_declared => return Err(Halt::Code(Code::IndexKeySpecsConflict)),
                (false, _) => {}
            }
        }
        self.lock_collection(index.collection)?;
        let documents = self.data.documents(index.collection);
        let keys = documents.map().iter().map(|(at, document)| index.keys(document).map(|keys| (*at, keys)));
        for (at, own) in keys.collect::<Result<Vec<_>, _>>()?.into_iter().filter(|_| index.unique) {
            let others = unique::candidates(&documents, &own);
            let before: Vec<_> = others.range(..at).flat_map(|(_, it)| index.keys(it).unwrap_or_default()).collect();
            if let Some(key) = index::common_key(&own, &before) {
                return Err(index.clash(key));
            }
        }
        self.settings.indexes.push(index);
        Ok(())
    }

    /// The indexes of a collection, that of `_id` first.
    pub(super) fn indexes(&self, collection: &'static str) -> Vec<Index> {
        let declared = self.settings.indexes.iter().filter(|index| index.collection == collection).cloned();
        std::iter::once(Index::of_ids(collection)).chain(declared).collect()
    }

    /// The index that the hint of a command names. It is an error if the collection exists and lacks it.
    pub(super) fn hinted(&self, command: &Command<'_>) -> Result<Option<Index>, Halt> {
        let indexes = || self.indexes(command.collection).into_iter();
        let found = match &command.options.hint {
            Some(Hint::Name(name)) => indexes().find(|index| index.name() == *name),
            Some(Hint::Key(key)) => indexes().find(|index| index.default_name() == *key),
            _ => return Ok(None),
        };
        if found.is_none() && self.exists(command.collection) { Err(Halt::Code(Code::BadValue)) } else { Ok(found) }
    }

    /// Puts documents into the order in which the command scans them.
    pub(super) fn as_met(&self, command: &Command<'_>, filter: &Filter, documents: &mut Vec<Value>) {
        let index = match command.options.hint {
            Some(Hint::Natural) => None,
            Some(Hint::Reverse) => return documents.reverse(),
            Some(_) => self.hinted(command).unwrap_or_default(),
            None if self.settings.leaves_indexes || documents.len() < 2 => None,
            None => self.indexes(command.collection).into_iter().rfind(|index| {
                index.leads(filter) && documents.iter().all(|found| index.covers(found) || !self.matches(filter, found))
            }),
        };
        if let Some(index) = index {
            documents.retain(|document| index.covers(document));
            // A document that the scenario has put there may have no valid key; then the order stays.
            _ = index::sort(documents, &index.key);
        }
    }
}
