//! Dispatches commands and completes their replies.

use std::cell::RefCell;
use std::panic::AssertUnwindSafe;

use bson::{Bson, Document, doc};
use futures_util::FutureExt;
use overtake_recipes::client::stores::documents::Op;
use overtake_sim::stores::documents::limits::MAX_SIZE;

use super::client::Client;
use super::concerns::Access;
use super::error::{Code, Error, Result};
use super::fields::Fields;
use super::operation::Operation;
use super::wire::MAX_MESSAGE_SIZE;
use super::writes::{Kind, MAX_BATCH_SIZE};
use super::{catalog, reads, updates, writes};

/// Options that cannot change a result.
const WITHOUT_EFFECT: &[&str] = &[
    // Only logged.
    "comment",
    // Only sharded clusters act on these.
    "$clusterTime",
    "recoveryToken",
    // Version 1 of the API has no deprecated commands.
    "apiDeprecationErrors",
    // Sorts have no memory limit, and cursors never time out.
    "allowDiskUse",
    "noCursorTimeout",
    // Validators are refused, so there is none to bypass.
    "bypassDocumentValidation",
];

/// Whether a command is the driver's own housekeeping, and not a request of the program.
pub fn is_aside(command: &Document) -> bool {
    let name = command.keys().next().map_or("", String::as_str);
    matches!(name, "hello" | "isMaster" | "ismaster" | "ping" | "endSessions" | "refreshSessions" | "killCursors")
}

/// The reply to a command; `None` if the connection breaks instead.
pub async fn answer(client: &RefCell<Client>, command: Result<Document>) -> Option<Document> {
    let mut operation = Operation::new(client);
    let result = match command {
        Ok(command) if operation.setup.is_search => run(&mut operation, command).await,
        // The simulator reports its own limits by panicking. A driver would take a closed connection for a fault.
        Ok(command) => AssertUnwindSafe(run(&mut operation, command)).catch_unwind().await.unwrap_or_else(|panic| {
            Err(Error::new(Code::InternalError, panic.downcast_ref().map_or("internal error", String::as_str)))
        }),
        Err(error) => Err(error),
    };
    let mut reply = match result {
        Ok(mut reply) => {
            if let Some(error) = operation.write_concern_error() {
                reply.insert("writeConcernError", error);
            }
            reply.insert("ok", 1.0);
            reply
        }
        Err(error) => error_reply(&mut operation, error).await?,
    };
    if let Some(time) = operation.operation_time() {
        reply.insert("operationTime", time);
    }
    Some(reply)
}

async fn error_reply(operation: &mut Operation<'_>, error: Error) -> Option<Document> {
    let (is_transient, is_rejection) = (error.is_transient(), error.is_rejection());
    let mut reply = error.into_document(operation.setup)?;
    if !is_rejection {
        operation.fail_transaction().await.ok()?;
    }
    if is_transient && operation.in_transaction() {
        reply.insert("errorLabels", vec!["TransientTransactionError"]);
    }
    reply.insert("ok", 0.0);
    Some(reply)
}

fn hello(Client { port, replica_set, .. }: &Client) -> Document {
    let me = format!("127.0.0.1:{port}");
    doc! {
        "helloOk": true, "isWritablePrimary": true, "ismaster": true, "readOnly": false,
        "setName": replica_set, "setVersion": 1, "hosts": [&me], "primary": &me, "me": &me,
        "maxBsonObjectSize": MAX_SIZE as i32,
        "maxMessageSizeBytes": MAX_MESSAGE_SIZE as i32,
        "maxWriteBatchSize": MAX_BATCH_SIZE as i32,
        "logicalSessionTimeoutMinutes": 30, "minWireVersion": 0, "maxWireVersion": 25,
    }
}

/// Describes the release that has wire version 25.
fn build_info() -> Document {
    doc! {
        "version": "8.0.0", "versionArray": [8, 0, 0, 0], "modules": [], "bits": 64, "debug": false,
        "maxBsonObjectSize": MAX_SIZE as i32,
    }
}

fn access(name: &str) -> Access {
    match name {
        "insert" | "update" | "delete" | "bulkWrite" | "findAndModify" | "findandmodify" => Access::Write,
        "create" | "createIndexes" | "drop" | "dropIndexes" | "dropDatabase" => Access::Write,
        "commitTransaction" | "abortTransaction" => Access::EndsTransaction,
        _ => Access::Read,
    }
}

fn check_api(name: &str, fields: &mut Fields) -> Result<()> {
    if let Some(version) = fields.string("apiVersion")?.filter(|version| version != "1") {
        return Err(Error::unsupported(format!("apiVersion {version}")));
    }
    if fields.flag("apiStrict")? && matches!(name, "distinct" | "buildInfo" | "buildinfo") {
        return Err(Error::new(Code::APIStrictError, format!("the command {name} is not in API Version 1")));
    }
    Ok(())
}

fn check_allowed_in_transaction(name: &str) -> Result<()> {
    match name {
        "count" | "drop" | "dropDatabase" | "dropIndexes" | "listCollections" | "listIndexes" => {
            let message = format!("Cannot run '{name}' in a multi-document transaction");
            Err(Error::new(Code::OperationNotSupportedInTransaction, message))
        }
        "create" | "createIndexes" => Err(Error::unsupported(format!("the command {name} in a transaction"))),
        _ => Ok(()),
    }
}

async fn run(operation: &mut Operation<'_>, command: Document) -> Result<Document> {
    let name = command.keys().next().cloned().unwrap_or_default();
    // The fields of a handshake are offers, which the reply declines by leaving them out.
    if matches!(name.as_str(), "hello" | "isMaster" | "ismaster") {
        return Ok(hello(&operation.client.borrow()));
    }
    operation.client.borrow_mut().has_commanded = true;
    match name.as_str() {
        "ping" | "refreshSessions" => return Ok(doc! {}),
        // In SCRAM the server proves that it knows the password, so it cannot accept any.
        "saslStart" | "authenticate" | "getnonce" => {
            let help = "remove the user and the password from the URI and the client's options; none is needed";
            return Err(Error::Unsupported { what: format!("logins ({name})"), help });
        }
        _ => {}
    }
    let mut fields = Fields::new(format!("the command {name}"), command);
    let target = fields.take(&name).unwrap_or_default();
    let database = fields.string("$db")?.unwrap_or_default();
    match (name.as_str(), &target) {
        ("listCollections" | "dropDatabase", _) => operation.set_namespace(&database)?,
        ("getMore", _) => {
            operation.set_namespace(&format!("{database}.{}", fields.required("collection", Fields::string)?))?;
        }
        (_, Bson::String(collection)) => operation.set_namespace(&format!("{database}.{collection}"))?,
        _ => {}
    }
    fields.without_effect(WITHOUT_EFFECT);
    check_api(&name, &mut fields)?;
    operation.prepare(&mut fields, access(&name)).await?;
    if operation.in_transaction() {
        check_allowed_in_transaction(&name)?;
    }
    match name.as_str() {
        "buildInfo" | "buildinfo" => fields.finish().map(|()| build_info()),
        "bulkWrite" => writes::bulk(operation, fields).await,
        "getMore" => reads::get_more(operation, &target, fields).await,
        "listCollections" => catalog::list_collections(operation, fields).await,
        "dropDatabase" => catalog::drop_database(operation, fields).await,
        "commitTransaction" | "abortTransaction" => {
            fields.finish()?;
            operation.call(if name == "commitTransaction" { Op::Commit } else { Op::Abort }).await?;
            Ok(doc! {})
        }
        "endSessions" => {
            for id in target.as_array().into_iter().flatten() {
                operation.end_session(id).await?;
            }
            Ok(doc! {})
        }
        _ if target.as_str().is_some() => run_on_collection(operation, &name, fields).await,
        _ => Err(Error::unsupported(format!("the command {name} ({target})"))),
    }
}

async fn run_on_collection(operation: &mut Operation<'_>, name: &str, fields: Fields) -> Result<Document> {
    match name {
        "insert" => writes::batch(operation, Kind::Insert, fields).await,
        "update" => writes::batch(operation, Kind::Update, fields).await,
        "delete" => writes::batch(operation, Kind::Delete, fields).await,
        "findAndModify" | "findandmodify" => updates::find_and_modify(operation, fields).await,
        "find" => reads::find(operation, fields).await,
        "aggregate" => reads::aggregate(operation, fields).await,
        "count" => reads::count(operation, fields).await,
        "distinct" => reads::distinct(operation, fields).await,
        "killCursors" => reads::kill_cursors(operation, fields),
        "create" => catalog::create(operation, fields).await,
        "drop" => catalog::drop_collection(operation, fields).await,
        "createIndexes" => catalog::create_indexes(operation, fields).await,
        "dropIndexes" => catalog::drop_indexes(operation, fields).await,
        "listIndexes" => catalog::list_indexes(operation, fields).await,
        _ => Err(Error::unsupported(format!("the command {name}"))),
    }
}
