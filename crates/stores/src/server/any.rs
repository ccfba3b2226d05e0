//! The object-safe form of [`Server`].

use std::any::Any;
use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use overtake_base::access_log::Named;
use overtake_base::names::{Data, OwnerId, VisitIds};
use overtake_base::record::Record;
use overtake_base::time::Rng;
use overtake_platform::Refusal;
use overtake_recipes::StoreError;

use super::{
    AnyEvent, AnyExpiring, AnyProgress, AnyReply, AnyRequest, Deadline, Features, Kind, Overseer, RecordNames, Served,
    Server, Writes,
};
use crate::StoredValue;
use crate::seized::Seized;

const OWN: &str = "a server is only given its own messages";

/// Defines [`AnyServer`] and its implementation. The methods of `forwarded` have the signatures of [`Server`].
macro_rules! any_server {
    (
        forwarded { $(fn $name:ident($this:ident: $receiver:ty $(, $arg:ident: $ty:ty)*) $(-> $result:ty)?;)* }
        converted { $(fn $other:ident $arguments:tt $(-> $output:ty)? { $($body:tt)* })* }
    ) => {
        /// A [`Server`] whose type is erased. That trait documents the methods.
        #[expect(missing_docs, reason = "`Server` documents the methods")]
        pub trait AnyServer: Any + Debug + Send + Sync + VisitIds {
            $(fn $name($this: $receiver $(, $arg: $ty)*) $(-> $result)?;)*
            $(fn $other $arguments $(-> $output)?;)*
        }

        impl<S: Server> AnyServer for S {
            $(fn $name($this: $receiver $(, $arg: $ty)*) $(-> $result)? {
                Server::$name($this $(, $arg)*)
            })*
            $(fn $other $arguments $(-> $output)? { $($body)* })*
        }
    };
}

any_server! {
    forwarded {
        fn instances(self: &Self) -> usize;
        fn deploy(self: &mut Self, instances: Option<usize>);
        fn enable(self: &mut Self, features: Features);
        fn start_setup(self: &mut Self);
        fn blockers(self: &Self) -> Vec<[OwnerId; 2]>;
        fn oversee(self: &mut Self, overseer: &Arc<dyn Overseer>);
        fn advance_sequences(self: &mut Self) -> Vec<overtake_base::record::Sequence>;
        fn reseed(self: &mut Self) -> bool;
        fn record_history(self: &mut Self);
        fn audit(self: &Self) -> Result<(), Refusal>;
        fn assumptions(self: &Self) -> Vec<String>;
        fn has_replica(self: &Self) -> bool;
        fn normalise(self: &mut Self);
        fn select_way(self: &mut Self, way: u8);
        fn died(self: &mut Self, client: OwnerId);
        fn ended(self: &mut Self, client: OwnerId);
        fn is_unobserved(self: &Self, client: OwnerId) -> bool;
        fn forget_clients(self: &mut Self);
        fn ring_version(self: &Self) -> u16;
        fn ring_changes(self: &Self) -> bool;
        fn start_clock(self: &mut Self, now: i64);
        fn stop_clock(self: &mut Self, start: i64);
        fn set_time(self: &mut Self, now: i64);
        fn advance_own_clock(self: &mut Self, millis: i64);
        fn next_timeout(self: &Self) -> Option<i64>;
        fn numbers(self: &Self, until: i64) -> Vec<i64>;
        fn summarised_bytes(self: &Self) -> usize;
        fn records(self: &Self, names: RecordNames<'_>, now: i64) -> Vec<Record>;
        fn contents(self: &Self) -> Vec<(String, String)>;
        fn hash_data(self: &Self, hasher: &mut dyn Hasher);
        fn track_writes(self: &mut Self);
        fn has_skipped_locked_data(self: &Self) -> bool;
        fn has(self: &Self, item: &Named) -> bool;
        fn values(self: &Self, item: &Named) -> Option<Vec<&StoredValue>>;
        fn retain(self: &mut Self, keep: &mut dyn FnMut(&mut StoredValue) -> bool);
        fn shuffle(self: &mut Self, rng: &mut Rng);
        fn has_held_key(self: &Self) -> bool;
        fn seized(self: &Self) -> Option<&Seized>;
        fn is_lock(self: &Self, key: &Data) -> bool;
    }
    converted {
        fn kind(&self) -> &'static Kind {
            S::KIND
        }

        fn boxed(&self) -> Box<dyn AnyServer> {
            Box::new(self.clone())
        }

        fn equals(&self, other: &dyn Any) -> bool {
            other.downcast_ref() == Some(self)
        }

        fn hash_into(&self, hasher: &mut dyn Hasher) {
            self.hash(&mut { hasher });
        }

        fn serve(
            &mut self,
            caller: OwnerId,
            request: &AnyRequest,
            progress: Option<&AnyProgress>
        ) -> Served<AnyReply, AnyProgress> {
            match Server::serve(self, caller, request.of::<S>().expect(OWN), progress.and_then(AnyProgress::of::<S>)) {
                Served::Done(result) => Served::Done(result.map(AnyReply::new::<S>)),
                Served::Going(progress) => Served::Going(AnyProgress::new::<S>(progress)),
                Served::Waits => Served::Waits,
            }
        }

        fn serve_at_once(&mut self, caller: OwnerId, request: &AnyRequest) -> Option<Result<AnyReply, StoreError>> {
            Some(Server::serve_at_once(self, caller, request.of::<S>().expect(OWN))?.map(AnyReply::new::<S>))
        }

        fn is_local(&self, caller: OwnerId, request: &AnyRequest) -> bool {
            Server::is_local(self, caller, request.of::<S>().expect(OWN))
        }

        fn keep_differences(&mut self, other: &mut dyn Any) -> bool {
            let other = other.downcast_mut().expect(OWN);
            Server::differences(self, other).map(|differences| [*self, *other] = differences).is_some()
        }

        fn expect_late_calls(&mut self, caller: OwnerId, request: &AnyRequest, late: &[&AnyRequest]) {
            let late: Vec<_> = late.iter().filter_map(|request| request.of::<S>()).collect();
            Server::expect_late_calls(self, caller, request.of::<S>().expect(OWN), &late);
        }

        fn finish_way(&mut self, way: u8, before: &dyn Any, request: &AnyRequest, reply: Option<&mut AnyReply>) -> u8 {
            let (before, request) = (before.downcast_ref().expect(OWN), request.of::<S>().expect(OWN));
            Server::finish_way(self, way, before, request, reply.and_then(AnyReply::of_mut::<S>))
        }

        fn writes(
            &mut self,
            before: &dyn Any,
            request: &AnyRequest,
            reply: Option<&AnyReply>,
            names: RecordNames<'_>
        ) -> Writes {
            let (before, request) = (before.downcast_ref().expect(OWN), request.of::<S>().expect(OWN));
            Server::writes(self, before, request, reply.and_then(AnyReply::of::<S>), names)
        }

        fn events(&self) -> Vec<AnyEvent> {
            Server::events(self).into_iter().map(AnyEvent::new::<S>).collect()
        }

        fn take(&mut self, event: &AnyEvent) {
            Server::take(self, event.of::<S>().expect(OWN));
        }

        fn describe_event(&self, event: &AnyEvent) -> String {
            Server::describe_event(self, event.of::<S>().expect(OWN))
        }

        fn victim(&self, event: &AnyEvent) -> Option<OwnerId> {
            Server::victim(self, event.of::<S>().expect(OWN))
        }

        fn left_by(&self, event: &AnyEvent) -> Option<OwnerId> {
            Server::left_by(self, event.of::<S>().expect(OWN))
        }

        fn deadlines(&self) -> Vec<Deadline<AnyExpiring>> {
            let erase = |Deadline { earliest, latest, holder, is_lease, what }| {
                Deadline { earliest, latest, holder, is_lease, what: AnyExpiring::new::<S>(what) }
            };
            Server::deadlines(self).into_iter().map(erase).collect()
        }

        fn expire(&mut self, what: &AnyExpiring) {
            Server::expire(self, what.of::<S>().expect(OWN));
        }

        fn describe_expiring(&self, what: &AnyExpiring) -> String {
            Server::describe_expiring(self, what.of::<S>().expect(OWN))
        }
    }
}

impl Clone for Box<dyn AnyServer> {
    fn clone(&self) -> Self {
        (**self).boxed()
    }
}

impl PartialEq for dyn AnyServer {
    fn eq(&self, other: &Self) -> bool {
        self.equals(other)
    }
}

impl Eq for dyn AnyServer {}

impl Hash for dyn AnyServer {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash_into(hasher);
    }
}
