//! Shortens SQL so that its `FROM` and `WHERE` stay in view. This only splits the text into words and brackets.

/// A shorter list of columns is kept.
const MAX_LIST: usize = 24;
/// The words after which a list of columns or of assignments begins.
const LIST_STARTS: [&str; 3] = ["select", "returning", "set"];
const LIST_ENDS: [&str; 8] = ["from", "where", "returning", "union", "except", "intersect", "into", ";"];
/// Starts the parameters of a statement.
const PARAMETERS: &str = " [$1 = ";

/// Ever shorter forms of a request: without its long lists of columns, without quotes and qualifiers too, and without
/// the conditions of its joins too.
pub fn shorter_forms(request: &str) -> [String; 3] {
    // Of several statements with parameters, each keeps them all.
    let split = request.find(PARAMETERS).filter(|_| request.matches(PARAMETERS).count() == 1);
    let (sql, parameters) = request.split_at(split.unwrap_or(request.len()));
    let brief = without_columns(&tokens(sql));
    let plain = without_qualifiers(&brief);
    let unjoined = without_joins(&plain);
    [brief, plain, unjoined].map(|tokens| tokens.concat() + &used_parameters(parameters, &tokens))
}

/// Words, quoted texts and single other characters.
fn tokens(sql: &str) -> Vec<&str> {
    let is_word = |letter: char| letter.is_alphanumeric() || "_$".contains(letter);
    let (mut tokens, mut rest) = (Vec::new(), sql);
    while let Some(first) = rest.chars().next() {
        let len = match first {
            '\'' | '"' => rest[1..].find(first).map_or(rest.len(), |end| end + 2),
            _ if is_word(first) => rest.find(|letter| !is_word(letter)).unwrap_or(rest.len()),
            _ => first.len_utf8(),
        };
        tokens.push(&rest[..len]);
        rest = &rest[len..];
    }
    tokens
}

fn is_any(token: &str, words: &[&str]) -> bool {
    words.iter().any(|word| token.eq_ignore_ascii_case(word))
}

/// The number of tokens before one of these words outside all brackets, or before the end of the enclosing bracket.
fn len_until(tokens: &[&str], words: &[&str]) -> usize {
    let mut depth = 0;
    let is_end = |token: &&str| {
        depth += i32::from(["(", "["].contains(token)) - i32::from([")", "]"].contains(token));
        depth < 0 || depth == 0 && is_any(token, words)
    };
    tokens.iter().position(is_end).unwrap_or(tokens.len())
}

fn is_long(list: &[&str]) -> bool {
    list.concat().trim().chars().count() > MAX_LIST && len_until(list, &[","]) < list.len()
}

fn without_columns<'a>(mut rest: &[&'a str]) -> Vec<&'a str> {
    let (mut kept, mut is_in_target) = (Vec::new(), false);
    while let Some((token, after)) = rest.split_first() {
        kept.push(*token);
        rest = after;
        // The first bracket of an `INSERT` has its columns.
        let is_target_list = is_in_target && *token == "(";
        is_in_target = is_any(token, &["into"]) || is_in_target && !is_any(token, &["(", "values", "select"]);
        if !is_target_list && !is_any(token, &LIST_STARTS) {
            continue;
        }
        let (list, after) = rest.split_at(len_until(rest, &LIST_ENDS));
        if is_long(list) {
            kept.extend(if is_target_list { vec!["…"] } else { computed_items(list) });
            rest = after;
        }
    }
    kept
}

/// The list with only its first aggregate or subquery, which says more than a column does.
fn computed_items<'a>(list: &[&'a str]) -> Vec<&'a str> {
    let (mut kept, mut rest) = (Vec::new(), list);
    while !rest.is_empty() && kept.is_empty() {
        let (item, after) = rest.split_at(len_until(rest, &[","]));
        if item.contains(&"(") {
            kept.extend((item[0] != " ").then_some(" "));
            kept.extend(without_columns(item.strip_suffix(&[" "]).unwrap_or(item)));
            kept.push(",");
        }
        rest = after.get(1..).unwrap_or_default();
    }
    kept.extend([" ", "…"]);
    kept.extend(list.last().filter(|last| **last == " "));
    kept
}

fn without_qualifiers<'a>(tokens: &[&'a str]) -> Vec<&'a str> {
    let is_name = |token: &str| token.starts_with(|first: char| first.is_alphabetic() || "_\"".contains(first));
    let mut kept: Vec<&str> = Vec::new();
    for token in tokens {
        if is_name(token) && matches!(kept[..], [.., qualifier, "."] if is_name(qualifier)) {
            kept.truncate(kept.len() - 2);
        }
        kept.push(token);
    }
    kept.into_iter().map(|token| if token.contains(' ') { token } else { token.trim_matches('"') }).collect()
}

fn without_joins<'a>(mut rest: &[&'a str]) -> Vec<&'a str> {
    const ENDS: [&str; 11] =
        ["where", "join", "inner", "left", "right", "group", "order", "limit", "for", "union", ";"];
    let (mut kept, mut is_in_join) = (Vec::new(), false);
    while let Some((token, after)) = rest.split_first() {
        rest = after;
        if is_in_join && is_any(token, &["on"]) {
            rest = &rest[len_until(rest, &ENDS)..];
            kept.push(if rest.first().is_none_or(|next| *next == ")") { "…" } else { "… " });
            is_in_join = false;
        } else {
            kept.push(*token);
            is_in_join |= is_any(token, &["join"]);
        }
    }
    kept
}

/// The text after a statement, without the parameters that the statement no longer shows.
fn used_parameters(text: &str, statement: &[&str]) -> String {
    let Some((mut list, after)) = text.strip_prefix(" [").and_then(|it| it.rsplit_once(']')) else {
        return text.into();
    };
    let mut used = Vec::new();
    for number in 1.. {
        let end = list.find(&format!(", ${} = ", number + 1));
        used.extend(statement.contains(&&*format!("${number}")).then_some(&list[..end.unwrap_or(list.len())]));
        let Some(end) = end else { break };
        list = &list[end + ", ".len()..];
    }
    if used.is_empty() { after.into() } else { format!(" [{}]{after}", used.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_columns_go_first_then_qualifiers_and_then_joins() {
        let sql = concat!(
            r#"SELECT "g"."id", "g"."code", "u"."name" FROM "g" INNER JOIN "u" ON ("g"."u" = "u"."id") "#,
            r#"WHERE "g"."code" = 'a.b, c' LIMIT 21"#
        );
        assert_eq!(
            shorter_forms(sql),
            [
                r#"SELECT … FROM "g" INNER JOIN "u" ON ("g"."u" = "u"."id") WHERE "g"."code" = 'a.b, c' LIMIT 21"#,
                "SELECT … FROM g INNER JOIN u ON (u = id) WHERE code = 'a.b, c' LIMIT 21",
                "SELECT … FROM g INNER JOIN u … WHERE code = 'a.b, c' LIMIT 21",
            ]
        );
    }

    #[test]
    fn aggregates_short_lists_and_the_parameters_in_view_stay() {
        for (sql, brief) in [
            ("select sum(points), min(owner), owner from t", "select sum(points), … from t"),
            ("select a, b from t where n > 1.5", "select a, b from t where n > 1.5"),
            (
                "select count(*) from (select first_name, last_name, street from t) x",
                "select count(*) from (select … from t) x",
            ),
            (
                "UPDATE t SET first_name = $1, surname = $2 WHERE id = $3 [$1 = 1, $2 = ']', $3 = 7] (connection 2)",
                "UPDATE t SET … WHERE id = $3 [$3 = 7] (connection 2)",
            ),
            (
                "INSERT INTO t (first_name, last_name, street) VALUES (1, 2, 3) RETURNING id, first_name, last_name",
                "INSERT INTO t (…) VALUES (1, 2, 3) RETURNING …",
            ),
            ("select 'é, (", "select 'é, ("),
        ] {
            assert_eq!(shorter_forms(sql)[0], brief);
        }
    }
}
