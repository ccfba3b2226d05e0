//! Search as you type: in the cart, by PLU, and in the mobile app.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use overtake_recipes::Environment;
use overtake_recipes::data::search::{BETWEEN_INPUTS, Screen, last_only, newest};
use overtake_sim::program::Context;

use crate::mutants::search::{debounce, last_arrival};
use crate::properties::*;
use crate::{Scenario, scenario};

const SOURCE: &str = "Race conditions in distributed systems: one lookup could overtake the other";
const ADDED: &str = "the article that is added is the one typed";

/// The screen of a client, with what a person would remember of it.
#[derive(Clone)]
struct Display {
    ctx: Context,
    inputs: &'static [&'static str],
    /// Another input takes the results away.
    clears: bool,
    shown: Rc<RefCell<Option<String>>>,
    newest: Rc<Cell<Option<usize>>>,
}

impl Display {
    fn new(ctx: &Context, inputs: &'static [&'static str], clears: bool) -> Self {
        Self { ctx: ctx.clone(), inputs, clears, shown: Rc::default(), newest: Rc::default() }
    }
}

impl Screen for Display {
    fn typed(&self, text: &str) {
        self.ctx.mark_with("typed", text);
        if self.clears {
            self.ctx.unmark("shown");
            *self.shown.borrow_mut() = None;
        }
    }

    fn show(&self, results: &str) {
        self.ctx.mark_with("shown", results);
        *self.shown.borrow_mut() = Some(results.to_owned());
        let input = self.inputs.iter().position(|input| *input == results);
        if input < self.newest.get() {
            self.ctx.mark_with("went back", results);
        }
        self.newest.set(input.max(self.newest.get()));
    }
}

/// How look-ups are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    LastArrival,
    CancelOnly,
    Debounce,
    LastOnly,
    LastOnlyCancelled,
}

/// A cashier types a PLU, and presses Enter some time: the article that is shown then goes into the cart.
fn cart(name: &str, way: Way) -> Scenario {
    scenario(name)
        .about(
            "A cashier types the PLU 40, digit by digit. Each digit starts a lookup and clears the previous article \
             from the screen. Enter adds the displayed article to the cart.",
        )
        .source(SOURCE)
        .search()
        .client("cashier", move |ctx: Context| async move {
            let screen = Display::new(&ctx, &["4", "40"], true);
            let inputs = screen.inputs;
            match way {
                Way::LastArrival => last_arrival(&ctx, &screen, inputs, false).await,
                Way::CancelOnly => last_arrival(&ctx, &screen, inputs, true).await,
                Way::Debounce => debounce(&ctx, &screen, inputs).await,
                Way::LastOnly => last_only(&ctx, &screen, inputs, false).await,
                Way::LastOnlyCancelled => last_only(&ctx, &screen, inputs, true).await,
            }
            ctx.sleep(BETWEEN_INPUTS).await;
            match &*screen.shown.borrow() {
                Some(article) => ctx.mark_with("added", article),
                None => ctx.mark("nothing to add"),
            }
        })
        .properties([
            Property::always(ADDED, SOURCE, |view| {
                match (view.client(0).shown("typed"), view.client(0).shown("added")) {
                    (Some(typed), Some(added)) if typed != added => {
                        Err(format!("the field reads {typed}, and the article {added} is in the cart"))
                    }
                    _ => Ok(()),
                }
            })
            .seen_to_fail(),
            display_belongs_to_the_last_input(),
            somebody_is(&["added"], "an article is added"),
            somebody_is(&["nothing to add"], "Enter comes before the article"),
            everybody_is_done(),
        ])
}

/// A shopper types more and more of a word, and sees results meanwhile.
fn mobile(name: &str, repaired: bool) -> Scenario {
    scenario(name)
        .about("A shopper types three letters one by one. The results of each input are shown as they come.")
        .source(SOURCE)
        .search()
        .client("shopper", move |ctx: Context| async move {
            let screen = Display::new(&ctx, &["m", "mi", "milk"], false);
            match repaired {
                true => newest(&ctx, &screen, screen.inputs).await,
                false => last_arrival(&ctx, &screen, screen.inputs, false).await,
            }
        })
        .properties([
            display_belongs_to_the_last_input(),
            display_never_goes_back(),
            Property::sometimes("results are seen while the last are on their way", |view| {
                let client = view.client(0);
                client.is_marked("shown") && client.mark("shown") != client.mark("typed")
            }),
            everybody_is_done(),
        ])
}

/// Both searches, with their bugs and fixes.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        cart("cart search, last arrival", Way::LastArrival).expect_violation(ADDED).fixed_by("cart search, last input"),
        cart("cart search, cancel only", Way::CancelOnly)
            .expect_violation(ADDED)
            .fixed_by("cart search, last input, others cancelled"),
        cart("cart search, debounce", Way::Debounce).expect_violation(ADDED).fixed_by("cart search, last input"),
        cart("cart search, last input", Way::LastOnly),
        cart("cart search, last input, others cancelled", Way::LastOnlyCancelled),
        mobile("mobile search, last arrival", false)
            .expect_violation("the display never goes back")
            .fixed_by("mobile search, newest"),
        mobile("mobile search, newest", true),
    ]
}
