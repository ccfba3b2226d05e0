//! The associated types of a [`Server`], with that server's type erased.

use std::any::Any;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;

use overtake_base::fault::Fault;
use overtake_base::names::{Id, VisitIds};

use super::{Kind, Server, Value};

/// The object-safe form of [`Value`].
trait AnyValue: Any + fmt::Debug + Send + Sync {
    fn boxed(&self) -> Box<dyn AnyValue>;
    fn equals(&self, other: &dyn Any) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
}

impl<T: Value> AnyValue for T {
    fn boxed(&self) -> Box<dyn AnyValue> {
        Box::new(self.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }
}

fn cast<T: Any>(value: &dyn Any) -> &T {
    value.downcast_ref().expect("a message keeps the type that its server gave it")
}

fn cast_mut<T: Any>(value: &mut dyn Any) -> &mut T {
    value.downcast_mut().expect("a message keeps the type that its server gave it")
}

/// Defines the table of a server's associated functions. `reads` lists those that only read one message.
macro_rules! functions {
    (reads { $(fn $name:ident() -> $result:ty;)* } visits { $($visit:ident: $part:ident;)* }) => {
        trait Functions: Sync {
            fn kind(&self) -> &'static Kind;
            fn without_options(&self, request: &dyn Any) -> AnyRequest;
            fn hash_operation(&self, request: &dyn Any, hasher: &mut dyn Hasher);
            fn take_strings(&self, request: &dyn Any, sink: &mut dyn Hasher) -> Option<AnyRequest>;
            $(fn $name(&self, message: &dyn Any) -> $result;)*
            $(fn $visit(&self, message: &mut dyn Any, visit: &mut dyn FnMut(Id<'_>));)*
        }

        impl<S: Server> Functions for PhantomData<S> {
            fn kind(&self) -> &'static Kind {
                S::KIND
            }

            fn without_options(&self, request: &dyn Any) -> AnyRequest {
                AnyRequest::new::<S>(S::without_options(cast(request)))
            }

            fn hash_operation(&self, request: &dyn Any, hasher: &mut dyn Hasher) {
                S::hash_operation(cast(request), hasher);
            }

            fn take_strings(&self, request: &dyn Any, sink: &mut dyn Hasher) -> Option<AnyRequest> {
                S::take_strings(cast(request), sink).map(AnyRequest::new::<S>)
            }

            $(fn $name(&self, message: &dyn Any) -> $result {
                S::$name(cast(message))
            })*

            $(fn $visit(&self, message: &mut dyn Any, visit: &mut dyn FnMut(Id<'_>)) {
                cast_mut::<S::$part>(message).names(visit);
            })*
        }
    };
}

functions! {
    reads {
        fn describe_request() -> String;
        fn whole_sql() -> Option<String>;
        fn describe_reply() -> String;
        fn outlives_its_caller() -> bool;
        fn may_write() -> bool;
        fn may_block() -> bool;
        fn instance() -> u8;
        fn data_requests() -> usize;
        fn only_opens() -> bool;
        fn only_closes() -> bool;
        fn was_implicit() -> bool;
        fn yields() -> bool;
        fn is_at_lock() -> bool;
        fn fault() -> Option<Fault>;
    }
    visits {
        request_ids: Request;
        reply_ids: Reply;
        progress_ids: Progress;
    }
}

/// Defines the erased form of an associated type. A clone is deep, because the original may be in a client's arena.
macro_rules! erased {
    ($(#[$doc:meta])* $name:ident: $part:ident $(, $visit:ident)?) => {
        $(#[$doc])*
        pub struct $name {
            functions: &'static dyn Functions,
            value: Box<dyn AnyValue>,
        }

        impl $name {
            /// Erases the server's type.
            pub fn new<S: Server>(value: S::$part) -> Self {
                Self { functions: &PhantomData::<S>, value: Box::new(value) }
            }

            /// The kind of server that it belongs to.
            pub fn kind(&self) -> &'static Kind {
                self.functions.kind()
            }

            /// The value, if it belongs to this server.
            pub fn of<S: Server>(&self) -> Option<&S::$part> {
                (self.kind() == S::KIND).then(|| cast(&*self.value))
            }

            /// Like [`of`](Self::of), but mutable.
            pub fn of_mut<S: Server>(&mut self) -> Option<&mut S::$part> {
                (self.kind() == S::KIND).then(|| cast_mut(&mut *self.value))
            }

            /// Like [`of`](Self::of), but by value.
            pub fn into_of<S: Server>(self) -> Option<S::$part> {
                let value: Box<dyn Any> = (self.kind() == S::KIND).then_some(self.value)?;
                value.downcast().ok().map(|value| *value)
            }
        }

        impl Clone for $name {
            fn clone(&self) -> Self {
                Self { functions: self.functions, value: (*self.value).boxed() }
            }
        }

        impl PartialEq for $name {
            fn eq(&self, other: &Self) -> bool {
                self.kind() == other.kind() && (*self.value).equals(&*other.value)
            }
        }

        impl Eq for $name {}

        impl Hash for $name {
            fn hash<H: Hasher>(&self, hasher: &mut H) {
                crate::released::hash_kind(self.kind(), hasher);
                (*self.value).hash_into(hasher);
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_tuple(self.kind().name).field(&self.value).finish()
            }
        }

        $(impl VisitIds for $name {
            fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
                self.functions.$visit(&mut *self.value, visit);
            }
        })?
    };
}

erased! {
    /// A request to any server.
    AnyRequest: Request, request_ids
}
erased! {
    /// A reply of any server.
    AnyReply: Reply, reply_ids
}
erased! {
    /// The progress of a call at any server.
    AnyProgress: Progress, progress_ids
}
erased! {
    /// An event of any server.
    AnyEvent: Event
}
erased! {
    /// Something with a deadline, in any server.
    AnyExpiring: Expiring
}

#[expect(missing_docs, reason = "`Server` documents the functions of the same names")]
impl AnyRequest {
    pub fn outlives_its_caller(&self) -> bool {
        self.functions.outlives_its_caller(&*self.value)
    }

    pub fn may_write(&self) -> bool {
        self.functions.may_write(&*self.value)
    }

    pub fn may_block(&self) -> bool {
        self.functions.may_block(&*self.value)
    }

    pub fn instance(&self) -> u8 {
        self.functions.instance(&*self.value)
    }

    pub fn data_requests(&self) -> usize {
        self.functions.data_requests(&*self.value)
    }

    pub fn only_opens(&self) -> bool {
        self.functions.only_opens(&*self.value)
    }

    pub fn whole_sql(&self) -> Option<String> {
        self.functions.whole_sql(&*self.value)
    }

    pub fn only_closes(&self) -> bool {
        self.functions.only_closes(&*self.value)
    }

    pub fn was_implicit(&self) -> bool {
        self.functions.was_implicit(&*self.value)
    }

    pub fn without_options(&self) -> Self {
        self.functions.without_options(&*self.value)
    }

    pub fn hash_operation(&self, hasher: &mut impl Hasher) {
        crate::released::hash_kind(self.kind(), hasher);
        self.functions.hash_operation(&*self.value, hasher);
    }

    pub fn take_strings(&self, sink: &mut impl Hasher) -> Option<Self> {
        self.functions.take_strings(&*self.value, sink)
    }

    /// Whether the two requests go to different servers of the same kind.
    pub fn goes_to_peer_of(&self, other: &Self) -> bool {
        self.kind() == other.kind() && self.instance() != other.instance()
    }
}

impl AnyProgress {
    /// See [`Server::yields`].
    pub fn yields(&self) -> bool {
        self.functions.yields(&*self.value)
    }

    /// See [`Server::is_at_lock`].
    pub fn is_at_lock(&self) -> bool {
        self.functions.is_at_lock(&*self.value)
    }
}

impl AnyEvent {
    /// See [`Server::fault`].
    pub fn fault(&self) -> Option<Fault> {
        self.functions.fault(&*self.value)
    }
}

impl fmt::Display for AnyRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.functions.describe_request(&*self.value))
    }
}

impl fmt::Display for AnyReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.functions.describe_reply(&*self.value))
    }
}
