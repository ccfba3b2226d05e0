//! Properties of a screen that shows the results for the user's input.
//!
//! The client sets three marks: `typed` is the current input, `shown` is the input whose results are displayed, and
//! `went back` is set when results for an older input replace those for a newer one.

use super::Property;

const SOURCE: &str = "Race conditions in distributed systems: one lookup could overtake the other";

/// Once nothing is in flight, the displayed results are those for the current input.
pub fn display_belongs_to_the_last_input() -> Property {
    Property::at_rest("the display belongs to the last input", SOURCE, |view| {
        for client in view.clients() {
            let text = |mark| client.mark(mark).flatten().map(|text| text.short());
            let Some(typed) = text("typed") else { continue };
            match text("shown") {
                Some(shown) if shown == typed => {}
                Some(shown) => return Err(format!("the field reads {typed}, and the results are those for {shown}")),
                None => return Err(format!("the field reads {typed}, and there are no results")),
            }
        }
        Ok(())
    })
    .seen_to_fail()
}

/// Results for an older input never replace those for a newer one.
pub fn display_never_goes_back() -> Property {
    Property::always("the display never goes back", SOURCE, |view| {
        match view.clients().find_map(|client| client.mark("went back").flatten()) {
            None => Ok(()),
            Some(text) => Err(format!("results for {} take the place of those of a later input", text.short())),
        }
    })
    .seen_to_fail()
    .even_without(&["went back"])
    .where_marked(&["went back"], 1)
}
