//! How memcached's item metadata is kept in a value of the hash table.
//!
//! An item without metadata is its plain data. Any other is a document of one metadata field and `data`.

use overtake_recipes::client::stores::Value;

/// The default `item_size_max`, which includes the key and a header.
pub const MAX_ITEM_SIZE: usize = 1 << 20;

const FLAGS: &str = "memcached_flags";
const PLACEHOLDER: &str = "memcached_placeholder";
const DATA: &str = "data";

/// Whether an item with a key and data of these lengths is within memcached's size limit.
pub fn fits(key: usize, flags: u32, data: usize) -> bool {
    let header = if flags == 0 { 59 } else { 63 };
    header + key + data <= MAX_ITEM_SIZE
}

fn wrap<T>(field: &'static str, metadata: Value<T>, data: Value<T>) -> Value<T> {
    Value::Doc([(field.into(), metadata), (DATA.into(), data)].into_iter().collect())
}

/// Attaches client flags to the data.
pub fn with_flags<T>(data: Value<T>, flags: u32) -> Value<T> {
    if flags == 0 { data } else { wrap(FLAGS, Value::Int(flags.into()), data) }
}

/// The client flags of an item.
pub fn flags<T>(item: &Value<T>) -> u32 {
    item.at(FLAGS).and_then(Value::as_int).map_or(0, |flags| flags as u32)
}

/// The empty item that `mg` with `N` creates on a miss. A `Put` that stores it replies with the new item, so that the
/// winner learns its version atomically.
pub fn placeholder() -> Value {
    wrap(PLACEHOLDER, Value::Bool(true), "".into())
}

/// Whether the item is a [`placeholder`].
pub fn is_placeholder<T>(item: &Value<T>) -> bool {
    item.at(PLACEHOLDER).is_some()
}

/// The data of an item, without its metadata.
pub fn payload<T>(item: &Value<T>) -> &Value<T> {
    item.at(DATA).filter(|_| flags(item) != 0 || is_placeholder(item)).unwrap_or(item)
}
