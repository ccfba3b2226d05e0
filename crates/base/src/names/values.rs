//! The ids in the values, requests and replies of `overtake-recipes`.

use overtake_recipes::client::stores::{Texts, Value, dht, documents, messages};

use super::{Id, Text, VisitIds};

macro_rules! visit_texts {
    ($($value:ty),*) => {$(
        impl VisitIds for $value {
            fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
                self.texts(&mut |text| text.names(visit));
            }
        }
    )*};
}

visit_texts!(
    Value<Text>,
    dht::Request<Text>,
    dht::Response<Text>,
    documents::Request<Text>,
    documents::Response<Text>,
    messages::Request<Text>,
    messages::Response<Text>
);
