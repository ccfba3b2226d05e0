//! `setup`, `final_check` and `serializable` on each server. MongoDB's driver is in `tests/heavy/drivers`.

mod on_memcached;
mod on_redis;
mod on_zookeeper;
mod verdicts;

use verdicts::*;
