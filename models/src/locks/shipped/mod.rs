//! The locks of other libraries, modelled from the source that each file names. The locks meant for use are in
//! [`overtake_recipes::locks`].

mod curator;
mod kazoo;

use std::future::{pending, ready};
use std::pin::Pin;

pub use curator::CuratorMutex;
pub use kazoo::KazooLock;

use overtake_recipes::Environment;
use overtake_recipes::locks::Patience;

/// Completes when the caller has waited for long enough.
fn time_is_up<E: Environment>(env: &E, patience: Patience) -> Pin<Box<dyn Future<Output = ()>>> {
    match patience {
        Patience::Forever => Box::pin(pending()),
        Patience::For(wait) => {
            let env = env.clone();
            Box::pin(async move { env.sleep(wait).await })
        }
        Patience::None => Box::pin(ready(())),
    }
}
