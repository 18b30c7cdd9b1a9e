//! The index of the `client_seq` numbers of offloaded messages, with which a send is known to be new without file storage.
//!
//! Owns: the runs of each device's numbers.
//! Must not know: which block holds a message.
//! Invariants: no run is empty. A device with any run has one at [`LAST`], so a new and higher number costs one cacheable lookup.

use crate::engine::rows;
use crate::engine::rows::client_seq::ClientSeqKey;
use crate::engine::rows::cold_numbers::{ColdNumbersKey, ColdNumbersRow};
use crate::engine::rows::key::{Key, KeyRange, KeyWriter};
use crate::engine::step::Step;
use crate::engine::tables::{Direction, TableError, Tables};
use messenger_proto::cold::BlockSpan;
use messenger_proto::ids::{ClientSeq, Seq, UserId};
use prost::encoding::{decode_varint, encode_varint};

const LAST: ClientSeq = ClientSeq(u64::MAX);
/// The maximum number of entries in a run.
const RUN_MAX: usize = 256;

/// Numbers in ascending order, each with its message.
type Run = Vec<(ClientSeq, Seq)>;

pub(super) fn unpack(row: &ColdNumbersRow) -> Result<Run, TableError> {
    let (mut rest, mut number, mut seq, mut run) = (&row.packed[..], 0_u64, 0_u64, Run::new());
    while !rest.is_empty() {
        let mut next =
            || decode_varint(&mut rest).map_err(|error| TableError(format!("corrupt run of numbers: {error}")));
        (number, seq) = (number.wrapping_add(next()?), seq.wrapping_add(next()?));
        run.push((ClientSeq(number), Seq(seq)));
    }
    Ok(run)
}

fn pack(run: &[(ClientSeq, Seq)]) -> ColdNumbersRow {
    let (mut packed, mut last) = (Vec::new(), (0, 0));
    for (number, seq) in run {
        encode_varint(number.0.wrapping_sub(last.0), &mut packed);
        encode_varint(seq.0.wrapping_sub(last.1), &mut packed);
        last = (number.0, seq.0);
    }
    ColdNumbersRow { packed: packed.into() }
}

fn of_device(key: &ColdNumbersKey) -> KeyRange {
    KeyWriter::of::<ColdNumbersKey>().thread(key.thread).user(&key.user).device(&key.device).range()
}

/// The run to which a number belongs.
fn run_of(tables: &dyn Tables, number: &ClientSeqKey) -> Result<(ColdNumbersKey, Run), TableError> {
    let ClientSeqKey { thread, user, device, client_seq } = number.clone();
    let key = ColdNumbersKey { thread, user, device, up_to: LAST };
    let last = rows::get(tables, &key)?.map(|row| unpack(&row)).transpose()?.unwrap_or_default();
    if last.first().is_none_or(|(lowest, _)| *lowest <= client_seq) {
        return Ok((key, last));
    }
    let range = KeyRange { from: ColdNumbersKey { up_to: client_seq, ..key.clone() }.encode(), to: key.encode() };
    match rows::collect::<ColdNumbersKey>(tables, &range, Direction::Forward, 1)?.pop() {
        Some((earlier, row)) => Ok((earlier, unpack(&row)?)),
        None => Ok((key, last)),
    }
}

/// The offloaded message that has a number.
pub(super) fn find(tables: &dyn Tables, number: &ClientSeqKey) -> Result<Option<Seq>, TableError> {
    let (_, run) = run_of(tables, number)?;
    Ok(run.binary_search_by_key(&number.client_seq, |entry| entry.0).ok().map(|index| run[index].1))
}

/// Adds numbers with their messages, and removes those that have none. The changes must be in key order.
pub(super) fn update(step: &mut Step<'_>, changes: &[(ClientSeqKey, Option<Seq>)]) -> Result<(), TableError> {
    let mut changes = changes.iter().peekable();
    while let Some((first, _)) = changes.peek().copied() {
        let (key, mut run) = run_of(&step.rows, first)?;
        let belongs = |it: &ClientSeqKey| it.user == key.user && it.device == key.device && it.client_seq <= key.up_to;
        while let Some((number, seq)) = changes.next_if(|(number, _)| belongs(number)) {
            match (run.binary_search_by_key(&number.client_seq, |entry| entry.0), *seq) {
                (Ok(index), Some(seq)) => run[index].1 = seq,
                (Err(index), Some(seq)) => run.insert(index, (number.client_seq, seq)),
                (Ok(index), None) => {
                    run.remove(index);
                }
                (Err(_), None) => {}
            }
        }
        store(step, &key, &run)?;
    }
    Ok(())
}

/// Removes and returns the numbers of a user's messages in a span. It reads all of the user's runs in the thread.
pub(super) fn take(
    step: &mut Step<'_>,
    span: BlockSpan,
    user: &UserId,
) -> Result<Vec<(Seq, ClientSeqKey)>, TableError> {
    let BlockSpan { thread, first, last } = span;
    let (runs, mut found) = (KeyWriter::of::<ColdNumbersKey>().thread(thread).user(user).range(), Vec::new());
    for (key, row) in rows::collect::<ColdNumbersKey>(&step.rows, &runs, Direction::Forward, usize::MAX)? {
        for (client_seq, seq) in unpack(&row)?.into_iter().filter(|(_, seq)| (first..=last).contains(seq)) {
            found.push((seq, ClientSeqKey { thread, user: user.clone(), device: key.device.clone(), client_seq }));
        }
    }
    let removals: Vec<_> = found.iter().map(|(_, number)| (number.clone(), None)).collect();
    update(step, &removals)?;
    Ok(found)
}

fn store(step: &mut Step<'_>, key: &ColdNumbersKey, mut run: &[(ClientSeq, Seq)]) -> Result<(), TableError> {
    while run.len() > RUN_MAX {
        let (lower, upper) = run.split_at(RUN_MAX / 2);
        step.put(&ColdNumbersKey { up_to: lower[lower.len() - 1].0, ..key.clone() }, &pack(lower));
        run = upper;
    }
    if !run.is_empty() {
        step.put(key, &pack(run));
        return Ok(());
    }
    step.delete(key);
    if key.up_to == LAST
        && let Some((highest, row)) =
            rows::collect::<ColdNumbersKey>(&step.rows, &of_device(key), Direction::Backward, 1)?.pop()
    {
        step.delete(&highest);
        step.put(key, &row);
    }
    Ok(())
}
