//! CSV that is safe to open in a spreadsheet.
//!
//! Owns: quoting (RFC 4180), and disarming text that a spreadsheet would evaluate as a formula.
//! Must not know: the columns.

/// Makes spreadsheets read the file as UTF-8.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";
/// The characters that start a formula, with the full-width forms that some locales also accept.
const FORMULA: [char; 8] = ['=', '+', '-', '@', '\u{ff1d}', '\u{ff0b}', '\u{ff0d}', '\u{ff20}'];

/// Appends a row.
pub fn push_row(out: &mut String, cells: &[&str]) {
    for (index, cell) in cells.iter().enumerate() {
        out.push_str(if index == 0 { "\"" } else { ",\"" });
        push_cell(out, cell);
        out.push('"');
    }
    out.push_str("\r\n");
}

fn push_cell(out: &mut String, cell: &str) {
    let mut may_start_cell = true;
    for character in cell.chars() {
        if may_start_cell && FORMULA.contains(&character) {
            out.push('\'');
        }
        match character {
            '"' => out.push_str("\"\""),
            _ if character.is_control() && !matches!(character, '\n' | '\r' | '\t') => out.push('\u{fffd}'),
            _ => out.push(character),
        }
        // A spreadsheet that expects another separator ignores the quotes, and starts a cell after each of these.
        may_start_cell = matches!(character, ';' | '\t' | '\n' | '\r')
            || (may_start_cell && (character == '"' || character.is_whitespace()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn row(cells: &[&str]) -> String {
        let mut out = String::new();
        push_row(&mut out, cells);
        out
    }

    #[test]
    fn cells_are_quoted_and_formulas_are_disarmed() {
        assert_eq!(row(&["a,b", "say \"hi\"", "", "1-2\n\0"]), "\"a,b\",\"say \"\"hi\"\"\",\"\",\"1-2\n\u{fffd}\"\r\n");
        assert_eq!(row(&["=1+1", " @a", "x;-2", "x\n+3"]), "\"'=1+1\",\" '@a\",\"x;'-2\",\"x\n'+3\"\r\n");
    }

    proptest! {
        #[test]
        fn no_cell_starts_a_formula_with_any_separator(text in "[=+@a;\t\r\n \"\u{ff1d}-]{0,12}") {
            let written = row(&[&text]);
            for cell in written.split([';', '\t', '\r', '\n']) {
                prop_assert!(!cell.trim_start_matches(['"', ' ']).starts_with(FORMULA), "{written:?}");
            }
            let inner = &written[1..written.len() - 3];
            prop_assert_eq!(inner.replace("\"\"", "\"").replace('\'', ""), text);
        }
    }
}
