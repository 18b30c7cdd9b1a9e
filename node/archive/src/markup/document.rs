//! The blocks of a message, and how they are written as Markdown.
//!
//! Owns: lines, lists, quotes, code blocks and tables, and the blank lines that keep them apart.
//! Must not know: Slack's syntax.
//! Invariants: a line break in the source is one in the output, because clients display a single newline as a break.

use super::escape::Escaper;
use super::inline::{self, Kind, Output, Run};

/// The deepest quote, which bounds how much a line can grow.
const DEPTH_MAX: u8 = 4;
/// Markdown reads this much indentation as code.
const CODE_INDENT: usize = 4;

pub(super) enum Block {
    /// Runs without a line break.
    Line(Vec<Run>),
    /// A line of a list, after its indentation and marker.
    Item(String, Vec<Run>),
    Code(String),
    /// Rows of cells. The first row is the header.
    Table(Vec<Vec<Vec<Run>>>),
    /// Text that is already Markdown.
    Markdown(Output),
}

impl Block {
    fn is_blank(&self) -> bool {
        matches!(self, Self::Line(runs) if inline::is_blank(runs))
    }

    fn runs(&self) -> Vec<&Run> {
        match self {
            Self::Line(runs) | Self::Item(_, runs) => runs.iter().collect(),
            Self::Table(rows) => rows.iter().flatten().flatten().collect(),
            Self::Code(_) | Self::Markdown(_) => Vec::new(),
        }
    }

    /// Whether a blank line must separate this block from the next, which would otherwise continue it.
    fn absorbs(&self, next: &Self) -> bool {
        match (self, next) {
            (Self::Item(..), Self::Item(..)) => false,
            (Self::Item(..) | Self::Table(_) | Self::Markdown(_), _) | (_, Self::Table(_) | Self::Markdown(_)) => true,
            // A list can interrupt a paragraph only with a bullet or the number 1.
            (Self::Line(_), Self::Item(marker, _)) => !matches!(marker.trim(), "-" | "*" | "1." | "1)"),
            _ => false,
        }
    }
}

/// The blocks of a message.
#[derive(Default)]
pub(super) struct Document {
    /// Each block, with the number of quotes around it.
    blocks: Vec<(u8, Block)>,
    /// The position after the last block that is not blank.
    end: usize,
}

/// Splits runs at their line breaks.
pub(super) fn lines(runs: Vec<Run>) -> Vec<Vec<Run>> {
    let (mut lines, mut line) = (Vec::new(), Vec::new());
    for run in runs {
        for (at, text) in run.text.replace("\r\n", "\n").split(['\n', '\r']).enumerate() {
            if at > 0 {
                lines.push(std::mem::take(&mut line));
            }
            let kind = if at > 0 && run.kind != Kind::Code { Kind::Text } else { run.kind };
            inline::push(&mut line, Run { kind, text: text.to_owned(), style: run.style });
        }
    }
    lines.extend(Some(line).filter(|line| !line.is_empty()));
    lines
}

impl Document {
    pub(super) fn len(&self) -> usize {
        self.blocks.len()
    }

    /// Whether the blocks from this position on have no content.
    pub(super) fn is_blank_from(&self, start: usize) -> bool {
        self.end <= start
    }

    pub(super) fn add(&mut self, depth: u8, block: Block) {
        if !block.is_blank() {
            self.end = self.blocks.len() + 1;
        }
        self.blocks.push((depth.min(DEPTH_MAX), block));
    }

    pub(super) fn append(&mut self, other: Self) {
        for (depth, block) in other.blocks {
            self.add(depth, block);
        }
    }

    /// Adds the lines of some runs. A list that was typed as text becomes a list if that displays the same markers.
    pub(super) fn add_lines(&mut self, depth: u8, runs: Vec<Run>) {
        for mut line in lines(runs) {
            let block = match self.take_marker(depth, &mut line) {
                Some(marker) => Block::Item(marker, line),
                None => Block::Line(line),
            };
            self.add(depth, block);
        }
    }

    fn take_marker(&self, depth: u8, line: &mut Vec<Run>) -> Option<String> {
        let has_more = line.len() > 1;
        let first = line.first_mut().filter(|run| run.kind == Kind::Text && run.style == 0)?;
        let (marker, rest) = first.text.split_once(' ')?;
        let number = |marker: &str| marker.trim_end().strip_suffix(['.', ')'])?.parse::<u16>().ok();
        // Clients number a list from its first item, so only the next number continues it.
        let previous = self.blocks.iter().rev().take(3).find(|(_, block)| !block.is_blank());
        let expected = match previous {
            Some((known, Block::Item(marker, _))) if *known == depth => {
                number(marker).map_or(1, |n| n.saturating_add(1))
            }
            _ => 1,
        };
        let is_number = marker.starts_with(|c| ('1'..='9').contains(&c)) && number(marker) == Some(expected);
        let is_rule = rest.chars().all(|c| "-* \t".contains(c)) && !(rest.is_empty() && has_more);
        if !(is_number || matches!(marker, "-" | "*")) || is_rule || rest.starts_with(char::is_whitespace) {
            return None;
        }
        let marker = first.text.drain(..=marker.len()).collect();
        line.retain(|run| !run.text.is_empty());
        Some(marker)
    }

    pub(super) fn write(&self) -> Output {
        let start = self.blocks[..self.end].iter().take_while(|(_, block)| block.is_blank()).count();
        let blocks = &self.blocks[start..self.end];
        let mut escaper = Escaper::default();
        blocks.iter().flat_map(|(_, block)| block.runs()).for_each(|run| run.observe(&mut escaper));
        let (mut output, mut previous) = (Output::default(), None::<(u8, &Block)>);
        for (depth, block) in blocks {
            let quotes = |depth: u8| "> ".repeat(depth.into());
            if let Some((above, last)) = previous {
                if !last.is_blank() && !block.is_blank() && (above > *depth || (above == *depth && last.absorbs(block)))
                {
                    output.text.extend(["\n", quotes(*depth).trim_end()]);
                }
                output.text.push('\n');
            }
            let line_break = format!("\n{}", quotes(*depth));
            output.text.push_str(if block.is_blank() { line_break[1..].trim_end() } else { &line_break[1..] });
            output.append(&written(block, &escaper), |text| text.replace('\n', &line_break));
            previous = Some((*depth, block));
        }
        output
    }
}

fn written(block: &Block, escaper: &Escaper) -> Output {
    let mut output = Output::default();
    match block {
        _ if block.is_blank() => {}
        Block::Line(runs) => write_line(runs, escaper, &mut output),
        Block::Item(marker, runs) => {
            output.text.push_str(marker);
            write_line(runs, escaper, &mut output);
        }
        Block::Code(code) => output.text = format!("{0}\n{code}\n{0}", inline::fence(code, 3)),
        Block::Table(rows) => {
            let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
            for (at, row) in rows.iter().enumerate() {
                output.text.push_str(if at == 0 { "|" } else { "\n|" });
                for cell in row {
                    output.text.push(' ');
                    output.append(&inline::write(cell, escaper), |text| text.replace('|', "\\|"));
                    output.text.push_str(" |");
                }
                if at == 0 {
                    output.text.extend([&*" |".repeat(columns - row.len()), "\n|", &" --- |".repeat(columns)]);
                }
            }
        }
        Block::Markdown(markdown) => output.append(markdown, str::to_owned),
    }
    output
}

/// Writes a line so that it does not start a block.
fn write_line(runs: &[Run], escaper: &Escaper, output: &mut Output) {
    let line = inline::write(runs, escaper);
    let indent = &line.text[..line.text.len() - line.text.trim_start_matches([' ', '\t']).len()];
    let width = indent.len() + (CODE_INDENT - 1) * indent.matches('\t').count();
    let (length, mut start) = match escaper.block_start(&line.text) {
        _ if width >= CODE_INDENT => (indent.len(), Some("\u{a0}".repeat(width))),
        Some(at) => (at, Some(format!("{}\\", &line.text[..at]))),
        None => (0, None),
    };
    output.append(&line, |text| start.take().map_or_else(|| text.to_owned(), |start| start + &text[length..]));
}
