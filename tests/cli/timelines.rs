//! What a reader must be able to see in a counterexample.

use super::command_line_common::Folder;

#[test]
fn a_mark_that_never_changes_does_not_hide_who_holds_the_lock() {
    let out = Folder::new().run(&["check", "lease without a fencing number"]).out;
    assert!(out.contains("┃ holds the lock") && !out.contains("named"), "{out}");
}

#[test]
fn a_page_has_bounds_a_command_and_one_meaning_for_each_colour_and_word() {
    let folder = Folder::new();
    folder.write("late.trace", include_str!("../corpus/a-write-without-a-token.trace"));
    let out = folder.run(&["replay", "--html", "late.trace"]).out;
    assert!(out.contains("client 1's write (/lock/lock-0)"), "{out}");
    let page = folder.read("late.html");
    assert!(page.contains("2 clients, 1 expiry") && page.contains("overtake replay late.trace"), "{page}");
    assert!(page.contains("storage") && !page.contains("resource"), "{page}");
    let bar = |label| page.split("<rect").find(|bar| bar.contains(label)).unwrap();
    assert!(bar(">holds the lock<").contains("class=\"c0 x\"") && bar(">wrote").contains("class=\"q x\""), "{page}");
}
