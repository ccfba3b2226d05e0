//! Rewrites the first message of a client's connection so that it opens the one database.

use super::connection::Connection;
use crate::digest::Bytes;
use crate::wire::{self, Fields};
use crate::{Result, orders};

/// The role `$user` if it can log in, or else the superuser. Each row also has one of the role's defaults for the
/// database `$database`, the most specific last. The server applies the others by itself.
const ROLE_AND_DEFAULTS: &str = "
    with own as (
        select oid, rolname, rolsuper from pg_roles where rolcanlogin and rolname in ($user, 'postgres')
        order by rolname = 'postgres' limit 1
    ), defaults as (
        select setdatabase, setrole, setting, split_part(setting, '=', 1) as name
        from pg_db_role_setting, unnest(setconfig) setting, own where setrole in (0, own.oid)
    )
    select rolname, setting from own left join defaults chosen
    on setdatabase = (select oid from pg_database where datname = $database and datname <> 'postgres')
        and (setrole <> 0 or name not in (select name from defaults where setdatabase = 0 and setrole <> 0))
        and (rolsuper or name not in (select name from pg_settings where context <> 'user'))
    order by setrole";

/// The startup message of the superuser, without its length.
pub fn plain() -> Bytes {
    b"\0\x03\0\0user\0postgres\0\0".to_vec().into()
}

/// The message to send in place of `startup`, which lacks its length. It may ask the library to adopt the backend.
pub fn redirect(admin: &mut Connection, startup: &[u8], is_adopted: bool) -> Result<Vec<u8>> {
    let (version, parameters) = startup.split_at(4);
    let mut fields = Fields(parameters);
    let given = Vec::from_iter(std::iter::from_fn(|| fields.string().zip(fields.string())));
    let value = |name: &[u8]| given.iter().rfind(|(own, _)| *own == name).map(|(_, value)| *value);
    let user = value(b"user").unwrap_or_default();
    let database = value(b"database").filter(|name| !name.is_empty()).unwrap_or(user);

    let rows =
        admin.rows(&ROLE_AND_DEFAULTS.replace("$user", &literal(user)).replace("$database", &literal(database)))?;
    let role = rows.first().map_or(user, |row| row[0].as_bytes());
    // The client's own options and parameters come later, and so win.
    let defaults = rows.iter().filter(|row| !row[1].is_empty()).map(|row| format!("-c {} ", escaped(&row[1])));
    let options = [String::from_iter(defaults).as_bytes(), value(b"options").unwrap_or_default()].concat();

    let mut own: Vec<(&[u8], &[u8])> = vec![(b"database", b"postgres"), (b"user", role), (b"options", &options)];
    own.extend(is_adopted.then_some((orders::ADOPT.to_bytes(), &b"on"[..])));
    let kept = given.iter().filter(|(name, _)| own.iter().all(|(other, _)| other != name));
    let pairs = kept.chain(&own).flat_map(|(name, value)| [*name, b"\0", *value, b"\0"]);
    let body: Vec<&[u8]> = [version].into_iter().chain(pairs).chain([&b"\0"[..]]).collect();
    Ok(wire::message(0, &body.concat())[1..].into())
}

/// A string constant of SQL.
fn literal(text: &[u8]) -> String {
    format!("E'{}'", String::from_iter(wire::text(text).bytes().map(|byte| format!("\\x{byte:02x}"))))
}

/// One word of the parameter `options`.
fn escaped(text: &str) -> String {
    let needs_escape = |c: char| c == '\\' || c.is_whitespace();
    text.chars().flat_map(|c| needs_escape(c).then_some('\\').into_iter().chain([c])).collect()
}
