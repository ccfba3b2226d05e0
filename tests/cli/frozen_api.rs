//! The released API that `.ci/semver` cannot see, because it is re-exported from a crate without a stable one.

use overtake::checker::Diagnostic;

#[test]
fn a_diagnostic_keeps_its_fields_and_constructors() {
    let built = Diagnostic { headline: "the headline", evidence: "the evidence".into(), help: "the help".into() };
    assert_eq!(Diagnostic::new("the headline", "the evidence", String::from("the help")), built.clone());
    let text = built.to_string();
    assert!([built.headline, &built.evidence, &built.help].iter().all(|part| text.contains(part)), "{text}");
    assert_eq!(Diagnostic::internal_error("the evidence").evidence, built.evidence);
}
