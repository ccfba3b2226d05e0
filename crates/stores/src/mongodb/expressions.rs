//! Expressions of pipelines: `{$add: ["$amount", 1]}`.

use std::cmp::Ordering;
use std::fmt::Display;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::{Doc, Real, Value as Of, first_part};

use super::super::Value;
use super::filter::{number, order, same};
use super::index::order_parts;
use super::language::Refused;
use overtake_base::names::Text;

/// What an expression comes to; `None`: it is missing.
type Result = std::result::Result<Option<Value>, StoreError>;

/// The operators that are known.
const KNOWN: &str = "$literal $add $subtract $multiply $divide $mod $abs $cond $ifNull $eq $ne $lt $lte $gt $gte $cmp \
     $and $or $not $in $size $concatArrays $arrayElemAt $min $max $sum $mergeObjects $concat $dateAdd $dateSubtract \
     $floor $ceil $filter $switch";

/// Units of time that are always as long, in milliseconds.
const UNITS: [(&str, i64); 6] = [
    ("week", 604_800_000),
    ("day", 86_400_000),
    ("hour", 3_600_000),
    ("minute", 60_000),
    ("second", 1000),
    ("millisecond", 1),
];

/// Rejects unsupported expressions.
pub fn check<T: Display>(expression: &Of<T>) -> std::result::Result<(), Refused> {
    check_in(expression, &["ROOT", "CURRENT", "NOW", "REMOVE"])
}

/// The variable that `$filter` binds to each element.
fn element_name<T: Display>(arguments: &Of<T>) -> String {
    arguments.at("as").map_or("this".into(), ToString::to_string)
}

fn check_in<T: Display>(expression: &Of<T>, variables: &[&str]) -> std::result::Result<(), Refused> {
    let check = |expression| check_in(expression, variables);
    match expression {
        Of::Text(text) => match text.to_string() {
            text if variable(&text).is_none_or(|(name, _)| variables.contains(&name)) => Ok(()),
            text => Err(Refused::Unknown(format!("the variable {text}"))),
        },
        Of::List(list) => list.iter().try_for_each(check),
        Of::Doc(doc) => doc.iter().try_for_each(|(field, value)| match field.as_ref() {
            "$literal" => Ok(()),
            "$filter" if value.at("limit").is_some() => Err(Refused::Unknown("limit in $filter".into())),
            "$filter" => check_in(value, &[variables, &[element_name(value).as_str()]].concat()),
            "$dateAdd" | "$dateSubtract" if value.at("timezone").is_some() => {
                Err(Refused::Unknown(format!("a timezone of {field}")))
            }
            "$dateAdd" | "$dateSubtract" => match value.at("unit").map(ToString::to_string) {
                Some(unit) if !UNITS.iter().any(|(known, _)| *known == unit) => {
                    Err(Refused::Unknown(format!("the unit {unit} of {field}")))
                }
                _ => check(value),
            },
            name if !name.starts_with('$') || KNOWN.split(' ').any(|known| known == name) => check(value),
            name => Err(Refused::Unknown(format!("the operator {name} of expressions"))),
        }),
        _ => Ok(()),
    }
}

/// The name of a variable, and the path behind it.
fn variable(text: &str) -> Option<(&str, Option<&str>)> {
    text.strip_prefix("$$").map(first_part)
}

/// What stands under a path; of a list, what its documents have there.
fn look(value: &Value, path: &str) -> Option<Value> {
    let (part, rest) = first_part(path);
    match value {
        Value::Doc(doc) => {
            let value = doc.get(part)?;
            rest.map_or_else(|| Some(value.clone()), |rest| look(value, rest))
        }
        // Documents in the list, and none in lists within it.
        Value::List(list) => {
            let documents = list.iter().filter(|element| element.as_doc().is_some());
            Some(Value::List(documents.filter_map(|element| look(element, path)).collect()))
        }
        _ => None,
    }
}

/// Whether a value counts as true.
pub fn is_true(value: Option<&Value>) -> bool {
    match value {
        None | Some(Value::Null | Value::Bool(false)) => false,
        Some(value) => number(value).is_none_or(|number| number.as_f64() != 0.0),
    }
}

/// Evaluates the expression for the document.
pub fn value(expression: &Value, document: &Value, now: i64) -> Result {
    evaluate(expression, document, &[("ROOT", document), ("CURRENT", document), ("NOW", &Value::Date(now))])
}

/// The variables in scope, the innermost last.
type Scope<'a> = [(&'a str, &'a Value)];

fn filter_array(arguments: &Value, document: &Value, scope: &Scope<'_>) -> Result {
    let part = |name| arguments.at(name).ok_or(StoreError::BadRequest);
    let elements = match evaluate(part("input")?, document, scope)? {
        None | Some(Value::Null) => return Ok(Some(Value::Null)),
        Some(Value::List(elements)) => elements,
        Some(_) => return Err(StoreError::BadRequest),
    };
    let name = element_name(arguments);
    let mut kept = Vec::new();
    for element in &elements {
        let scope = [scope, &[(name.as_str(), element)]].concat();
        if is_true(evaluate(part("cond")?, document, &scope)?.as_ref()) {
            kept.push(element.clone());
        }
    }
    Ok(Some(Value::List(kept)))
}

fn evaluate(expression: &Value, document: &Value, scope: &Scope<'_>) -> Result {
    let of = |expression: &Value| evaluate(expression, document, scope);
    Ok(match expression {
        Value::Text(text) => {
            let text = text.full();
            match (variable(&text), text.strip_prefix('$')) {
                (Some(("REMOVE", _)), _) => None,
                (Some((name, path)), _) => {
                    let (_, value) = *scope.iter().rfind(|(bound, _)| *bound == name).ok_or(StoreError::BadRequest)?;
                    path.map_or_else(|| Some(value.clone()), |path| look(value, path))
                }
                (None, Some(path)) => look(document, path),
                (None, None) => Some(expression.clone()),
            }
        }
        Value::List(list) => {
            let values = list.iter().map(|value| of(value).map(Option::unwrap_or_default));
            Some(Value::List(values.collect::<std::result::Result<_, _>>()?))
        }
        Value::Doc(doc) => match doc.iter().next() {
            Some((name, arguments)) if name == "$filter" => return filter_array(arguments, document, scope),
            Some((name, arguments)) if name.starts_with('$') => {
                return operator(name, arguments, &of);
            }
            _ => {
                let mut made = Doc::new();
                for (field, value) in doc.iter() {
                    made.extend(of(value)?.map(|value| (field.clone(), value)));
                }
                Some(Value::Doc(made))
            }
        },
        other => Some(other.clone()),
    })
}

fn operator(name: &str, arguments: &Value, of: &dyn Fn(&Value) -> Result) -> Result {
    const BAD: StoreError = StoreError::BadRequest;
    let plain = || match arguments {
        Value::List(list) => list.iter().collect(),
        one => vec![one],
    };
    match name {
        "$literal" => return Ok(Some(arguments.clone())),
        // What is not chosen is not computed.
        "$cond" => {
            let [condition, yes, no] = match arguments {
                Value::Doc(doc) => [doc.get("if"), doc.get("then"), doc.get("else")],
                _ => std::array::from_fn(|at| plain().get(at).copied()),
            };
            let chosen = if is_true(of(condition.ok_or(BAD)?)?.as_ref()) { yes } else { no };
            return of(chosen.ok_or(BAD)?);
        }
        "$dateAdd" | "$dateSubtract" => {
            let part = |name| arguments.at(name).ok_or(BAD).and_then(of).map(Option::unwrap_or_default);
            return match (part("startDate")?, part("unit")?, part("amount")?) {
                (Value::Null, ..) | (_, Value::Null, _) | (.., Value::Null) => Ok(Some(Value::Null)),
                (Value::Date(at), Value::Text(unit), by) => {
                    let (_, length) = UNITS.iter().find(|(name, _)| unit.full() == *name).ok_or(BAD)?;
                    let by = number(&by).map(Number::as_f64).filter(|by| by.fract() == 0.0).ok_or(BAD)?;
                    let by = if name == "$dateAdd" { by } else { -by };
                    let shifted = (by as i64).checked_mul(*length).and_then(|by| at.checked_add(by));
                    Ok(Some(Value::Date(shifted.ok_or(BAD)?)))
                }
                _ => Err(BAD),
            };
        }
        "$switch" => {
            for branch in arguments.at("branches").and_then(Value::as_list).ok_or(BAD)? {
                if is_true(of(branch.at("case").ok_or(BAD)?)?.as_ref()) {
                    return of(branch.at("then").ok_or(BAD)?);
                }
            }
            return of(arguments.at("default").ok_or(BAD)?);
        }
        "$and" | "$or" => {
            for argument in plain() {
                if is_true(of(argument)?.as_ref()) == (name == "$or") {
                    return Ok(Some(Value::Bool(name == "$or")));
                }
            }
            return Ok(Some(Value::Bool(name == "$and")));
        }
        _ => {}
    }
    let values = plain().into_iter().map(of).collect::<std::result::Result<Vec<_>, _>>()?;
    let is_null = |value: &Option<Value>| matches!(value, None | Some(Value::Null));
    let lists = || match values.as_slice() {
        [Some(Value::List(list))] => list.iter().cloned().map(Some).collect(),
        _ => values.clone(),
    };
    let two = || if let [a, b] = values.as_slice() { Ok((a, b)) } else { Err(BAD) };
    let compared = || two().map(|(a, b)| order_parts(a.as_ref(), b.as_ref()));
    let truth = |truth: bool| Ok(Some(Value::Bool(truth)));
    match name {
        "$ifNull" => {
            let last = values.len().saturating_sub(1);
            Ok(values.into_iter().enumerate().find(|(at, value)| *at == last || !is_null(value)).and_then(|it| it.1))
        }
        "$eq" => truth(compared()?.is_eq()),
        "$ne" => truth(compared()?.is_ne()),
        "$lt" => truth(compared()?.is_lt()),
        "$lte" => truth(compared()?.is_le()),
        "$gt" => truth(compared()?.is_gt()),
        "$gte" => truth(compared()?.is_ge()),
        "$cmp" => Ok(Some(Value::Int(compared()? as i64))),
        "$not" => truth(!is_true(values.first().ok_or(BAD)?.as_ref())),
        "$in" => match two()? {
            (value, Some(Value::List(list))) => truth(list.iter().any(|e| value.as_ref().is_some_and(|v| same(v, e)))),
            _ => Err(BAD),
        },
        "$size" => match values.as_slice() {
            [Some(Value::List(list))] => Ok(Some(Value::Int(list.len() as i64))),
            _ => Err(BAD),
        },
        "$min" | "$max" => {
            let wanted = if name == "$min" { Ordering::Less } else { Ordering::Greater };
            let there = lists().into_iter().filter(|value| !is_null(value)).flatten();
            let better = |best: Value, value: Value| if order(&value, &best) == wanted { value } else { best };
            Ok(Some(there.reduce(better).unwrap_or_default()))
        }
        "$sum" => {
            let numbers: Vec<_> = lists().into_iter().flatten().filter_map(|value| number(&value)).collect();
            Ok(Some(numbers.into_iter().try_fold(Number::Int(0), |sum, by| sum.with(by, "$add")).ok_or(BAD)?.into()))
        }
        // Those before it are judged first.
        "$add" | "$multiply" if values.iter().any(is_null) => {
            let before = values.iter().take_while(|value| !is_null(value));
            let fits = |value: &Value| number(value).is_some() || name == "$add" && matches!(value, Value::Date(_));
            if before.flatten().all(fits) { Ok(Some(Value::Null)) } else { Err(BAD) }
        }
        _ if values.iter().any(is_null) && name != "$mergeObjects" => Ok(Some(Value::Null)),
        "$add" | "$multiply" | "$subtract" | "$divide" | "$mod" => arithmetic(name, &values).ok_or(BAD),
        "$abs" => match values.first().and_then(|value| number(value.as_ref()?)).ok_or(BAD)? {
            Number::Int(it) => Ok(Some(Value::Int(it.abs()))),
            Number::Long(it) => Ok(Some(Value::Long(it.checked_abs().ok_or(BAD)?))),
            Number::Double(it) => Ok(Some(Value::Double(Real(it.abs())))),
        },
        "$floor" | "$ceil" => match values.first().and_then(|value| number(value.as_ref()?)).ok_or(BAD)? {
            Number::Double(it) => Ok(Some(Value::Double(Real(if name == "$floor" { it.floor() } else { it.ceil() })))),
            whole => Ok(Some(whole.into())),
        },
        "$concatArrays" => {
            let lists = values.iter().map(|value| value.as_ref()?.as_list().map(<[_]>::to_vec));
            Ok(Some(Value::List(lists.collect::<Option<Vec<_>>>().ok_or(BAD)?.concat())))
        }
        "$arrayElemAt" => match two()? {
            (Some(Value::List(list)), Some(at)) => {
                let at = at.as_int().ok_or(BAD)?;
                let at = if at < 0 { at + list.len() as i64 } else { at };
                Ok(usize::try_from(at).ok().and_then(|at| list.get(at).cloned()))
            }
            _ => Err(BAD),
        },
        "$mergeObjects" => {
            let mut merged = Doc::new();
            for value in lists().into_iter().filter(|value| !is_null(value)) {
                let Some(Value::Doc(doc)) = value else { return Err(BAD) };
                merged.extend(doc);
            }
            Ok(Some(Value::Doc(merged)))
        }
        "$concat" => {
            let texts = values.iter().map(|value| value.as_ref()?.as_text().map(|text| text.full()));
            Ok(Some(Value::Text(Text::new(&texts.collect::<Option<String>>().ok_or(BAD)?))))
        }
        other => unreachable!("{other} was let in"),
    }
}

fn arithmetic(name: &str, values: &[Option<Value>]) -> Option<Option<Value>> {
    // A moment and a number of milliseconds, or two moments.
    let of_date = |value: &Option<Value>| if let Some(Value::Date(at)) = value { Some(*at) } else { None };
    if let Some(date) = values.iter().find_map(of_date) {
        let others = || values.iter().filter(|value| of_date(value).is_none());
        let by = others().try_fold(0_i64, |sum, by| sum.checked_add(number(by.as_ref()?)?.as_f64() as i64))?;
        return Some(Some(match (name, values) {
            ("$add", _) if others().count() + 1 == values.len() => Value::Date(date.checked_add(by)?),
            ("$subtract", [Some(Value::Date(a)), Some(Value::Date(b))]) => Value::Long(a.checked_sub(*b)?),
            ("$subtract", [Some(Value::Date(a)), _]) => Value::Date(a.checked_sub(by)?),
            _ => return None,
        }));
    }
    if !matches!(name, "$add" | "$multiply") && values.len() != 2 {
        return None;
    }
    let mut numbers = values.iter().map(|value| number(value.as_ref()?));
    let first = match numbers.next() {
        Some(first) => first?,
        None => Number::Int(i64::from(name == "$multiply")),
    };
    Some(Some(numbers.try_fold(first, |so_far, next| so_far.with(next?, name))?.into()))
}

/// A number with its width.
#[derive(Clone, Copy, Debug)]
pub enum Number {
    /// Of four bytes, or of as many as it needs.
    Int(i64),
    /// Of eight bytes.
    Long(i64),
    /// With a fraction.
    Double(f64),
}

impl Number {
    /// The nearest number with a fraction.
    pub fn as_f64(self) -> f64 {
        match self {
            Self::Int(number) | Self::Long(number) => number as f64,
            Self::Double(number) => number,
        }
    }

    /// Both together; `None` where no number holds that.
    pub fn with(self, other: Self, name: &str) -> Option<Self> {
        use Number::{Double, Int, Long};
        let whole = |a: i64, b: i64| match name {
            "$add" | "$inc" => a.checked_add(b),
            "$multiply" | "$mul" => a.checked_mul(b),
            "$subtract" => a.checked_sub(b),
            _ => a.checked_rem(b),
        };
        Some(match (self, other) {
            (Int(a), Int(b)) if name != "$divide" => Int(whole(a, b)?),
            (Int(a) | Long(a), Int(b) | Long(b)) if name != "$divide" => Long(whole(a, b)?),
            (a, b) => {
                let (a, b) = (a.as_f64(), b.as_f64());
                Double(match name {
                    "$add" | "$inc" => a + b,
                    "$multiply" | "$mul" => a * b,
                    "$subtract" => a - b,
                    _ if b == 0.0 => return None,
                    "$divide" => a / b,
                    _ => a % b,
                })
            }
        })
    }
}

impl From<Number> for Value {
    fn from(number: Number) -> Self {
        match number {
            Number::Int(number) if i32::try_from(number).is_ok() => Self::Int(number),
            Number::Int(number) | Number::Long(number) => Self::Long(number),
            Number::Double(number) => Self::Double(Real(number)),
        }
    }
}
