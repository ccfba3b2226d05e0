//! Requests and responses as they appear in traces.

use overtake_recipes::client::stores::documents::Op;

use super::super::value::short;
use super::index::Index;
use super::options::{Catalog, Command};
use super::reply::{Detail, Reply};
use super::{Request, Response};

pub fn request(request: &Request) -> String {
    let command = Command::new(request);
    let (Some(catalog), Op::Aggregate(arguments)) = (command.options.catalog, &command.op) else {
        return short(&*command.request);
    };
    let name = command.collection;
    let argument = arguments.first().cloned().unwrap_or_default();
    match catalog {
        Catalog::Create => format!("create {name}"),
        Catalog::Drop => format!("drop {name}"),
        Catalog::DropDatabase => format!("drop the database {name}"),
        Catalog::ListCollections => format!("list the collections of {name}"),
        Catalog::ListIndexes => format!("list the indexes of {name}"),
        Catalog::DropIndexes => format!("drop the index {} of {name}", short(&argument)),
        Catalog::CreateIndex => match Index::from_specification(name, &argument) {
            Some(index) if index.unique => format!("a unique index on {} of {name}", index.fields().join(", ")),
            Some(index) => format!("an index on {} of {name}", index.fields().join(", ")),
            None => format!("an invalid index of {name}"),
        },
    }
}

pub fn response(response: &Response) -> String {
    let reply = Reply::decode(Ok(response.clone()));
    let text = match (&reply.result, &reply.detail) {
        (_, Some(Detail::Error(code))) => code.name().into(),
        (Ok(response), _) => short(response),
        (Err(error), _) => error.to_string(),
    };
    if reply.unreplicated { format!("{text}, not replicated in time") } else { text }
}
