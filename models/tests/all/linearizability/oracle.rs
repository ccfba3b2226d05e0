//! Compares verdicts on random register histories with stateright's.

use overtake_checker::linearizability::Model;
use proptest::prelude::*;
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};

proptest! {
    #[test]
    fn stateright_agrees(events in prop::collection::vec((0..3_usize, any::<bool>(), 0..2_u8), 1..16)) {
        let mut oracle = LinearizabilityTester::new(Register(0));
        let mut text = String::from("initially 0\n");
        let mut pending = [None, None, None];
        for (process, writes, value) in events {
            let event = match pending[process].take() {
                None => {
                    let op = if writes { RegisterOp::Write(value) } else { RegisterOp::Read };
                    pending[process] = Some(op.clone());
                    oracle.on_invoke(process, op).unwrap();
                    if writes { format!("call write {value}") } else { "call read".into() }
                }
                Some(RegisterOp::Write(_)) => {
                    oracle.on_return(process, RegisterRet::WriteOk).unwrap();
                    "return ok".into()
                }
                Some(RegisterOp::Read) => {
                    oracle.on_return(process, RegisterRet::ReadOk(value)).unwrap();
                    format!("return {value}")
                }
            };
            text += &format!("{process} {event}\n");
        }
        prop_assert_eq!(super::check(Model::Register, &text).holds(), oracle.is_consistent(), "{}", text);
    }
}
