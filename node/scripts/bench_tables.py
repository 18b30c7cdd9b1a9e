"""Turns the results of bench.py into Markdown, and writes it into the documents.

A document marks the location of a table with the lines `<!-- bench: NAME -->` and `<!-- end -->`.
"""

import math
import pathlib
import re
import statistics
import sys
from collections.abc import Callable, Iterable, Sequence
from typing import Any

DOCUMENTS = ["BENCHMARKS.md", "docs/operating/capacity.md"]
GIB = 1 << 30

# The assumptions of docs/operating/capacity.md: name, users, peak messages per second, cores per node, sockets per node.
CLUSTERS = [
    ("10,000 users", 10_000, 25, 2, 100_000),
    ("1 million users", 1_000_000, 2_500, 8, 100_000),
    ("100 million sockets", 500_000_000, 5_000_000, 64, 250_000),
]
ONLINE, HISTORY_DAYS, SHARD_BYTES, SHARDS_MAX = 0.2, 30, 8 * GIB, 4_096
DAY_SECONDS = 86_400
# The shards of the two clusters on which a day is measured.
DAY_SHARDS, LARGE_SHARDS = 6, 108
PEAK_TO_MEAN, UTILIZATION, REPLICAS, NODE_MEMORY = 5, 0.5, 3, 2 * GIB


def table(head: Sequence[str], rows: Iterable[Sequence[object]], text_columns: int = 1) -> str:
    def line(cells: Sequence[object]) -> str:
        return "| " + " | ".join(f"{cell:,.0f}" if isinstance(cell, int | float) else str(cell) for cell in cells) + " |"

    rule = "|---" * text_columns + "|--:" * (len(head) - text_columns) + "|"
    return "\n".join([line(head), rule, *map(line, rows)])


def ms(value: float) -> str:
    return f"{value:,.1f} ms" if value < 100 else f"{value:,.0f} ms"


def micros(value: float | None) -> str:
    return "not measured" if value is None else f"{value:,.0f} µs"


def size(count: float) -> str:
    power = min(5, int(math.log(max(count, 1), 1000)))
    return f"{count / 1000**power:,.1f} {['bytes', 'kB', 'MB', 'GB', 'TB', 'PB'][power]}"


def problems(reports: Sequence[Any]) -> str:
    failed = sum(sum(report["errors"].values()) for report in reports)
    unsent, missing = (sum(report.get(key, 0) for report in reports) for key in ("unsent", "missing"))
    return f"Failed attempts: {failed:,}. Scheduled but not sent: {unsent:,}. Accepted but not delivered: {missing:,}."


def systems(results: Any) -> list[Any]:
    return [results[key] for key in ("pairs", "over-socket", "mixed") if key in results]


def spread(ratios: Sequence[float]) -> list[str]:
    """The median and the range."""
    return [f"{statistics.median(ratios):.2f}", f"{min(ratios):.2f} to {max(ratios):.2f}"]


def closed_loop(results: Any) -> str:
    def row(name: str, rounds: Sequence[Any]) -> list[object]:
        rate, *costs = (statistics.median(of[key] for of in rounds) for key in ("delivered_per_s", "server_cpu_us", "load_cpu_us"))
        return [name, rate, *map(micros, costs), *(ms(statistics.median(of[key]["p95_ms"] for of in rounds)) for key in ("send", "delivery"))]

    measured, comparison = {system["name"]: [system["closed"]] for system in systems(results)}, ""
    if rival := results.get("ejabberd"):
        measured.pop("Messenger", None)
        measured = {"Messenger": rival["ours"], rival["name"]: rival["turns"], **measured}
        times = spread([ours["delivered_per_s"] / theirs["delivered_per_s"] for ours, theirs in zip(rival["ours"], rival["turns"], strict=True)])
        comparison = f"In the median turn, Messenger delivers {times[0]} times as many messages as ejabberd. The range is {times[1]}.\n"
    head = ["System", "Delivered per second", "Server CPU per message", "Load generator CPU", "Send p95", "Delivery p95"]
    notes = comparison + problems([of for rounds in measured.values() for of in rounds])
    return f"{table(head, (row(*of) for of in measured.items()))}\n\n{notes}" if measured else ""


def open_loop(results: Any) -> str:
    def row(system: Any) -> list[object]:
        tried = [step for step in system["steps"] if step.get("rate")]
        beyond = min((step["rate"] for step in tried if not step["within_limits"]), default="none tried")
        within = [step for step in tried if step["within_limits"]]
        if not within:
            return [system["name"], "none", "", "", beyond]
        best = within[-1]
        return [system["name"], best["rate"], ms(best["send"]["p95_ms"]), ms(best["delivery"]["p95_ms"]), beyond]

    head = ["System", "Highest rate within the limits", "Send p95", "Delivery p95", "Lowest rate beyond them"]
    return table(head, map(row, systems(results))) if systems(results) else ""


def ratio(results: Any) -> str:
    def row(name: str, times: Any) -> list[object]:
        return [name, *spread([current / baseline for current, baseline in zip(times["current"], times["baseline"], strict=True)])]

    return table(["Server CPU per message, against the baseline", "Median ratio", "Range"], (row(*of) for of in results["ratio"].items()))


def compared(head: str, builds: Sequence[str], rows: Iterable[tuple[str, Sequence[float]]]) -> str:
    """A table of times in milliseconds by build, with the ratio if there is a baseline."""
    has_ratio = len(builds) == 2

    def row(name: str, times: Sequence[float]) -> list[object]:
        ratios = [f"{times[0] / times[1]:.2f}" if times[1] else "not measured"] if has_ratio else []
        return [name, *(f"{time:,.2f} ms" if time < 10 else ms(time) for time in times), *ratios]

    return table([head, *(build.capitalize() for build in builds), *(["Ratio"] if has_ratio else [])], (row(*of) for of in rows))


def day(results: Any) -> str:
    return day_table(results["day"])


def large_day(results: Any) -> str:
    return day_table(results["large-day"])


def day_table(reports: Any) -> str:
    days = [report["day"] for report in reports.values()]
    unbatched = ("Total with one request at a time", [report["unbatched_day"]["total_ms"] for report in reports.values()])
    kinds = zip(*(of["kinds"] for of in days), strict=True)
    rows = [(costs[0]["kind"].capitalize(), [cost["day_ms"] for cost in costs]) for costs in kinds]
    return compared("Server CPU per user and day", list(reports), [*rows, ("Total", [of["total_ms"] for of in days]), unbatched])


def nothing_new(results: Any, sides: dict[str, str]) -> str:
    """Compares two sides of the part `waking`. The ratio is that of the first to the second."""
    rows = []
    for costs in zip(*(results["waking"][side]["nothing_new"] for side in sides), strict=True):
        rows += [(f"{costs[0]['kind'].capitalize()}, {turn}", [cost[f"{turn}_ms"] for cost in costs]) for turn in ("first", "repeated")]
    return compared("Server CPU with nothing new", list(sides.values()), rows)


def waking_by_cluster(results: Any) -> str:
    return nothing_new(results, {"large": f"9 nodes, {LARGE_SHARDS} shards", "small": f"3 nodes, {DAY_SHARDS} shards"})


def waking_by_threads(results: Any) -> str:
    return nothing_new(results, {side: f"{results['waking'][side]['mean_threads']:,.0f} threads" for side in ("many", "few")})


def endurance(results: Any) -> str:
    windows, cache = results["endurance"]["windows"], results["endurance"]["cache_bytes"]

    def row(minute: int, of: Any) -> list[object]:
        costs = [micros(1e6 * of[key] / of["messages"]) for key in ("seconds", "load_seconds")]
        misses = f"{of['file_reads'] / of['messages']:.1f}"
        return [minute, of["messages"] / of["elapsed"], *costs, misses, f"{of['bytes'] / cache:.1f}", size(of["resident_bytes"])]

    head = ["Minute", "Messages per second", "Server CPU per message", "Load generator CPU", "Block cache misses per message"]
    head += ["Data ÷ cache", "Memory of a node"]
    rows = [row(minute, of) for minute, of in enumerate(windows, 1) if minute in (1, len(windows)) or minute % 5 == 0]
    times = [of["seconds"] / of["messages"] for of in windows]
    # The first minute includes users' first requests to each node, so it need not be the cheapest.
    return (
        f"{table(head, rows, 0)}\n\nA message costs {times[-1] / times[0]:.2f} times as much in the last minute as in the first, "
        f"and {times[-1] / min(times):.2f} times as much as in the cheapest.\nFailed attempts: {sum(of['failed'] for of in windows):,}."
    )


def backup(results: Any) -> str:
    def row(name: str, key: str) -> list[object]:
        ratios = [on[key] / off[key] for on, off in zip(results["backup"]["on"], results["backup"]["off"], strict=True)]
        return [name, *spread(ratios)]

    rows = [row("Delivered per second", "delivered_per_s"), row("Node CPU per message", "server_cpu_us")]
    note = f"The S3 server used another {results['backup']['s3_share']:.0%} of the nodes' CPU time."
    return table(["With a continuous backup, against none", "Median ratio", "Range"], rows) + "\n\n" + note


def p99(windows: Sequence[Any], of: str, summary: Callable[[list[float]], float]) -> float:
    return summary([window[of]["p99_ms"] for window in windows])


def scale_ratio(results: Any) -> str:
    cost = {report["nodes"]: report["server_cpu_us"] for report in results["scale"]}
    return f"Nine nodes use {cost[9] / cost[3]:.2f} times as much CPU time per message as three."


def light_cost(of: Any) -> float:
    """Microseconds per message at a low rate, without what the idle cluster uses."""
    return float(of["light"]["server_cpu_us"] - 1e6 * of["idle_cores"] / of["light"]["delivered_per_s"])


def light_load(results: Any) -> str:
    of = results["cost"]
    row = [micros(light_cost(of)), f"{of['idle_cores']:.2f}", *(ms(of["light"][key]["p95_ms"]) for key in ("send", "delivery"))]
    return table(["CPU per message, without idle", "Idle cores", "Send p95", "Delivery p95"], [row], 0)


def counts(results: Any) -> str:
    names = {"entries": "Log entries", "syncs": "Syncs", "rows_written": "Rows written", "row_reads": "Database reads"}
    names |= {"peer_calls": "Peer calls", "system_calls": "System calls", "wake_ups": "Thread wake-ups"}
    names |= {"serial_share": "Share of CPU time in the single log writer"}
    columns = {"Light load": results["cost"]["light"]["counts"], "Saturated": results["cost"]["saturated"]["counts"]}
    rows = [[name, *(f"{of[key]:.2f}" if key in of else "not counted" for of in columns.values())] for key, name in names.items()]
    return table(["Per message", *columns], rows)


def verdict(figure: str, is_met: bool) -> str:
    return figure if is_met else f"{figure} (**missed**)"


def codes(sends: Any) -> str:
    return ", ".join(f"{count:,} `{code}`" for code, count in sorted(sends["errors"].items())) or "0"


def percentiles(sends: Any) -> str:
    return f"{ms(sends['p50_ms'])}, {ms(sends['p99_ms'])}"


def finished(seconds: float | None) -> str:
    return verdict("unfinished", False) if seconds is None else f"{seconds:.1f} s"


def against_targets(columns: dict[str, list[tuple[str, str, object]]]) -> str:
    """Each column lists the same measurements, as name, target and result."""
    rows = [[*cells[0][:2], *(cell[2] for cell in cells)] for cells in zip(*columns.values(), strict=True)]
    return table(["Measurement", "Target", *columns], rows) if rows else ""


def cut_off(results: Any) -> str:
    def row(name: str, seconds: float | None) -> tuple[str, str, object]:
        figure = f"over {of['settings']['seconds']} s" if seconds is None else f"{seconds:.1f} s"
        return name, "15 s", verdict(figure, seconds is not None and seconds <= 15)

    of = results["cut-off"]
    names = {"sockets_s": "Until all sockets are closed", "streams_s": "Until all event streams are closed"}
    names |= {"received_s": "Until all SDKs receive through another node"}
    return against_targets({"Result": [row(name, of[key]) for key, name in names.items()]})


def overload(results: Any) -> str:
    return overload_table(results, {"overload-rest": "REST", "overload-socket": "Sockets", "overload-many": "REST, many busy users"})


def overload_by_a_tenant(results: Any) -> str:
    return overload_table(results, {"overload-tenant": "Result"})


def overload_table(results: Any, names: dict[str, str]) -> str:
    def column(of: Any) -> list[tuple[str, str, object]]:
        busy, quiet = of["busy"], of["quiet"]
        accepted, succeeded = of["accepted_per_s"] / of["capacity_per_s"], quiet["accepted"] / quiet["sent"]
        missing = busy["without_retry_after"] + quiet["without_retry_after"]
        has_headers = of["settings"]["transport"] == "rest"
        return [
            ("Accepted sends, against capacity", "80%", verdict(f"{accepted:.0%}", accepted >= 0.8)),
            ("Quiet users' sends that succeed", "99%", verdict(f"{succeeded:.1%} of {quiet['sent']:,}", succeeded >= 0.99)),
            ("429 and 503 without `Retry-After`", "0", verdict(f"{missing:,}", missing == 0) if has_headers else "no headers"),
            ("Capacity per second", "", of["capacity_per_s"]),
            ("Offered by busy users per second", "", of["offered_per_s"]),
            ("Cores used", "", f"{of['cores']:.2f}"),
            ("Quiet users' p50, p99", "", percentiles(quiet)),
            ("Quiet users' failures", "", codes(quiet)),
            ("Busy users' failures", "", codes(busy)),
        ]

    return against_targets({name: column(results[key]) for key, name in names.items() if key in results})


def tenants(results: Any) -> str:
    def row(name: str, windows: Sequence[Any]) -> list[object]:
        costs = [micros(statistics.median(window[key] for window in windows)) for key in ("one_us", "many_us")]
        ratios = [window["many_us"] / window["one_us"] for window in windows]
        median, extremes = spread(ratios)
        return [name, *costs, "1.10", verdict(median, statistics.median(ratios) <= 1.1), extremes]

    of = results["tenants"]
    names = {"send": "Send", "list": "Thread list", "message_search": "Message search", "people_search": "People search"}
    head = ["Server CPU per request", "1 tenant", f"{of['settings']['tenants']:,} tenants", "Target", "Median ratio", "Range"]
    rows = [row(name, of["operations"][key]) for key, name in names.items()]
    note = "" if of["was_idle"] else " **The clusters were still busy with the setup when the measurement began.**"
    return f"{table(head, rows)}\n\nRequests: {of['attempts']:,}. Failed: {codes(of)}.{note}"


def storm(results: Any) -> str:
    of = results["storm"]
    whole, half = (of[phase]["p50_ms"] / of["before"]["p50_ms"] for phase in ("during", "first_half"))
    rows = [
        ("Bystanders' median send, against before", "3 times", verdict(f"{whole:.2f} times", whole <= 3)),
        ("The same until half of the devices have caught up", "", f"{half:.2f} times"),
        ("Send p50, p99 before", "", percentiles(of["before"])),
        ("Send p50, p99 during the storm", "", percentiles(of["during"])),
        ("Failed sends", "", codes(of["during"])),
        (f"Until all {of['settings']['devices']:,} devices have caught up", "", finished(of["caught_up_s"])),
        ("Retried connections", "", of["retries"]),
        ("Replayed messages", "", of["replayed"]),
    ]
    return against_targets({"Result": rows})


def background(results: Any) -> str:
    def column(of: Any) -> list[tuple[str, str, object]]:
        times = of["during"]["p99_ms"] / of["without"]["p99_ms"]
        is_valid = of["without"]["accepted"] >= 0.99 * of["without"]["sent"]
        return [
            ("Send p99, against none", "2 times", verdict(f"{times:.2f} times", times <= 2) if is_valid else "invalid: sends failed with none"),
            ("Send p50, p99 with none", "", percentiles(of["without"])),
            ("Send p50, p99 during the work", "", percentiles(of["during"])),
            ("Sends during the work", "", f"{of['during']['sent']:,} at {of['rate']:,.0f} a second"),
            ("Failed sends", "", codes(of["during"])),
            ("Backlog when the sends end", "", f"{of['backlog']:,} of {of['total']:,}"),
            ("Longest time to drain it", "", finished(of["drained_s"])),
        ]

    return against_targets({key.capitalize(): column(results[key]) for key in ("webhooks", "offloading") if key in results})


def channel(results: Any) -> str:
    def row(members: int, name: str, cost: Any) -> list[object]:
        times = [ms(cost[part][rank]) for part in ("response", "reached_all") for rank in ("p50_ms", "p99_ms")]
        return [name, members, *times, ms(cost["cpu_ms"])]

    of = results["channel"]
    costs = [row(of[which]["members"], key.capitalize(), of[which][key]) for key in ("send", "join") for which in ("large", "small")]
    head = ["Operation", "Members at the end", "Response p50", "p99", "Reached all p50", "p99", "Server CPU"]
    return table(head, costs)


def joins(results: Any) -> str:
    reports = [results["joins"][side] for side in ("many", "few")]
    names = [f"{report['online']:,} online" for report in reports]
    return compared("Server CPU", names, [("Join", [report["large"]["join"]["cpu_ms"] for report in reports])])


def inbox(results: Any) -> str:
    of = results["inbox"]

    def row(name: str, times: Any) -> list[object]:
        return [name, of["threads"], ms(times["p50_ms"]), ms(times["p99_ms"])]

    rows = [row("Inbox", of["inbox"]), row("Unread messages", of["unread"])]
    return table(["First page of 50", "Threads", "p50", "p99"], rows)


def streams(results: Any) -> str:
    of = results["streams"]
    times = [ms(of[name]) for name in ("p50_ms", "p95_ms", "p99_ms")]
    head = ["Replies", "Chunks per second each", "Lost chunks", "p50", "p95", "p99"]
    return table(head, [[of["replies"], of["rate"], of["lost"], *times]], 0)


def split(results: Any) -> str:
    def row(name: str, windows: Sequence[Any]) -> list[object]:
        figures = [p99(windows, of, summary) for of in ("send", "delivery") for summary in (statistics.median, max)]
        return [name, len(windows), *map(ms, figures), ms(max(window["send"]["max_ms"] for window in windows))]

    of = results["split"]
    head = ["Phase", "Windows", "Send p99, median window", "Worst", "Delivery p99, median window", "Worst", "Slowest send"]
    return (
        f"{table(head, [row('At rest', of['rest']), row('Splitting', of['during'])])}\n\n"
        f"The shard held {of['messages']:,} messages and received {of['rate']:,} a second. "
        f"The split took {of['milliseconds'] / 1000:.1f} s.\n{problems(of['rest'] + of['during'])}"
    )


def standby(results: Any) -> str:
    of = results["standby"]
    copy_rate, restore_rate = of["bytes"] / of["copy_s"], of["restored_bytes"] / of["restore_s"]
    lags, share = sorted(of["lags"]), restore_rate / copy_rate
    median, worst = (lags[math.ceil(part * len(lags)) - 1] for part in (0.5, 0.99))
    rows: list[tuple[str, str, object]] = [
        (f"Copying the backup location, {size(of['bytes'])}", "", f"{of['copy_s']:,.1f} s, {size(copy_rate)}/s"),
        (f"Full restore, {size(of['restored_bytes'])} of rows", "", f"{of['restore_s']:,.1f} s, {size(restore_rate)}/s"),
        ("Its rate, against copying", "0.50", verdict(f"{share:.2f}", share >= 0.5)),
    ]
    if "baseline_s" in of:
        rows.append(("The same with the baseline", "", f"{of['restored_bytes'] / of['baseline_s'] / copy_rate:.2f}, in {of['baseline_s']:,.1f} s"))
    rows += [
        ("Standby's lag, p50", "", f"{median:.1f} s"),
        ("Standby's lag, p99", "15 s", verdict(f"{worst:.1f} s", worst <= 15)),
        ("`cluster demote`", "", f"{of['demote_s']:.1f} s"),
        ("From `cluster promote` to the first accepted send", "10 s", verdict(f"{of['promote_s']:.1f} s", of["promote_s"] <= 10)),
        ("Messages lost in the switchover", "0", verdict(f"{of['lost']:,} of {of['accepted']:,}", of["lost"] == 0)),
        ("`restore-threads` for one thread", "", f"{of['thread_s']:.1f} s"),
    ]
    load = f"The primary held {of['messages']:,} messages and received {of['settings']['rate']:,} a second, "
    load += f"with a p95 of {ms(of['load']['send']['p95_ms'])} per send.\n{problems([of['load']])}"
    failure = f"\nThe baseline could not restore the backup: {of['baseline_error']}" if "baseline_error" in of else ""
    return f"{against_targets({'Result': rows})}\n\n{load}{failure}"


def cold(results: Any) -> str:
    of = results["cold"]
    offloaded, before, after = of["offloaded"], of["copied_before"], of["copied_after"]
    rows = [
        ["Bytes per offloaded message on each replica, compacted and compressed", of["local_bytes"] / offloaded["messages"]],
        ["The same without compression, as in a small database", of["uncompressed_bytes"] / offloaded["messages"]],
        ["Bytes per offloaded message in file storage", offloaded["bytes"] / offloaded["messages"]],
        ["Requests to the bucket for an uncached page of 100 messages, maximum", max(of["requests"])],
        ["Copied to replace a node, with nothing offloaded", size(before)],
        ["The same with 90% offloaded", f"{size(after)} ({after / before:.1%})"],
    ]
    return table([f"{of['messages']:,} messages in {of['threads']:,} threads", "Result"], rows)


def scale(results: Any) -> str:
    rows = [
        [of["nodes"], of["shards"], of["delivered_per_s"], micros(of["server_cpu_us"]), ms(of["delivery"]["p95_ms"])]
        for of in results["scale"]
    ]
    return table(["Nodes", "Shards", "Delivered per second", "Server CPU per message", "Delivery p95"], rows, 0)


def planner(results: Any) -> str:
    rows = [
        [of["nodes"], of["shards"], ms(1000 * of["first_s"]), ms(1000 * of["join_s"]), of["moved"]]
        for of in results["planner"]
    ]
    return table(["Nodes", "Shards", "First placement", "Plan after a join", "Replicas moved"], rows, 0)


def per_socket(results: Any) -> tuple[float, float]:
    """Bytes of memory, and cores."""
    of = results["sockets"]
    return (of["bytes"] - of["bytes_before"]) / of["sockets"], max(0, of["cores"] - of["cores_before"]) / of["sockets"]


def sockets(results: Any) -> str:
    of = results["sockets"]
    head = ["Sockets", "Nodes", "Connected in", "Memory before", "Memory after", "Per socket", "Cores before", "Cores after"]
    memory = [size(of["bytes_before"]), size(of["bytes"]), size(per_socket(results)[0])]
    cores = [f"{of['cores_before']:.2f}", f"{of['cores']:.2f}"]
    return table(head, [[of["sockets"], of["nodes"], f"{of['connected_in_s']:.0f} s", *memory, *cores]], 0)


def threaded_sockets(results: Any) -> str:
    def row(of: Any) -> list[object]:
        memory = [size(1024 * of["resident_after_kib"]), size(of["bytes_per_further_socket"])]
        return [of["open"], of["threads"], of["activity"], of["lost"], f"{of['opened_in_s']:.0f} s", *memory, f"{of['cores']:.2f}"]

    head = ["Sockets", "Threads each", "Activity", "Lost", "Connected in", "Memory", "Per socket", "Cores"]
    return table(head, map(row, results["threaded-sockets"]), 0)


def stored(results: Any) -> str:
    of = results["stored"]
    head = ["Messages of 256 bytes", "Database files of one replica", "Per message", "After compaction"]
    each = [f"{figure:,.0f} bytes" for figure in (of["bytes"] / of["messages"], of["compacted"])]
    return table(head, [[of["messages"], size(of["bytes"]), *each]], 0)


def logs(results: Any) -> str:
    names = {"grpc": "etcd", "tcp": "NATS JetStream", "rest": "Messenger, HTTP", "socket": "Messenger, WebSocket, 16 in flight"}

    def row(name: str, rounds: Sequence[Any]) -> list[object]:
        rate, slowest = (statistics.median(of[key] for of in rounds) for key in ("acked_per_s", "p99_ms"))
        return [name, rate, ms(slowest), sum(sum(of["errors"].values()) for of in rounds)]

    rows = [row(name, rounds) for transport, name in names.items() if (rounds := [of for of in results["logs"] if of["transport"] == transport])]
    return table(["System", "Acknowledged per second", "p99", "Failed attempts"], rows)


def features(results: Any) -> str:
    rows: list[list[object]] = []
    if of := results.get("deliver"):
        rows.append([f"Delivery between sockets at {of['rate']:,} a second: p50, p95", f"{ms(of['p50_ms'])}, {ms(of['p95_ms'])}"])
    if of := results.get("fan-out"):
        rows.append([f"Group of {of['members']} online members: messages per second", of["sent_per_s"]])
        rows.append(["The same: deliveries per CPU-second", of["deliveries_per_cpu_second"]])
    if of := results.get("encrypted-group"):
        first, later = of["group_keys"]["first_message"], of["group_keys"]["next_message"]
        what = f"Encrypted group of {of['members']}, with a group key: time for the first message, upload for a later one"
        rows.append([what, f"{ms(1000 * first['seconds'])}, {size(later['uploaded_bytes'])}"])
    if of := results.get("read"):
        rows.append([f"Read 50 messages anywhere in a thread of {of['messages']:,}: p99", ms(of["middle_of_long"]["p99_ms"])])
        rows.append([f"First page of a list of {of['threads']:,} threads: p99", ms(of["list"]["p99_ms"])])
    return table(["Measurement", "Result"], rows) if rows else ""


def search(results: Any) -> str:
    of = results["search"]
    rows = [[query["kind"].capitalize(), ms(query["p50_ms"]), ms(query["p99_ms"])] for query in of["queries"]]
    rows.append(["Delay until a new message is found", ms(of["found_after"]["p50_ms"]), ms(of["found_after"]["p99_ms"])])
    return table([f"Query in {of['messages']:,} messages", "p50", "p99"], rows)


def sizing(results: Any) -> str:
    """The calculation that docs/operating/capacity.md describes."""
    with_many_threads, _, most = results["threaded-sockets"]
    socket_cores = most["cores"] / most["open"]
    columns: list[list[object]] = []
    for _, users, peak, node_cores, node_sockets in CLUSTERS:
        count, messages = round(users * ONLINE), peak / PEAK_TO_MEAN * HISTORY_DAYS * DAY_SECONDS
        shards = min(SHARDS_MAX, max(DAY_SHARDS, math.ceil(messages * results["stored"]["compacted"] / SHARD_BYTES)))
        part, measured_shards = ("day", DAY_SHARDS) if shards == DAY_SHARDS else ("large-day", LARGE_SHARDS)
        of = results[part]["current"]
        sends = next(cost for cost in of["unbatched_day"]["kinds"] if cost["kind"] == "send")
        user_cores = (of["unbatched_day"]["total_ms"] - sends["day_ms"]) / 1000 / DAY_SECONDS * PEAK_TO_MEAN
        idle_cores = count * socket_cores + shards * of["idle_cores"] / measured_shards
        cores = (users * user_cores + peak * sends["operation_ms"] / 1000 + idle_cores) / UTILIZATION
        # Whole nodes in three zones, of which two must hold all sockets.
        nodes = 3 * math.ceil(max(cores / node_cores, 1.5 * count / node_sockets) / 3)
        memory = NODE_MEMORY + 1.5 * count / nodes * with_many_threads["bytes_per_further_socket"]
        disk = messages * REPLICAS * results["stored"]["bytes"] / results["stored"]["messages"]
        figures = [f"{cores:,.1f}", f"{nodes:,} of {node_cores} cores", size(memory), size(disk / nodes)]
        columns.append([count, peak, shards, measured_shards, *figures])
    names = ["Sockets", "Peak messages per second", "Shards", "Shards at which the costs were measured", "Cores", "Nodes"]
    names += ["Memory per node", f"Disk per node for {HISTORY_DAYS} days"]
    return table(["Calculated", *(cluster[0] for cluster in CLUSTERS)], zip(names, *columns, strict=True))


def render(results: Any) -> dict[str, str]:
    """The tables for which there are results."""
    tables = {}
    chat = (ratio, endurance, backup, closed_loop, open_loop, light_load, counts, scale_ratio, cut_off, overload, storm, background)
    capacity = (day, large_day, waking_by_cluster, waking_by_threads, scale, sockets, threaded_sockets, stored, planner, sizing)
    for make in (*chat, *capacity, tenants, overload_by_a_tenant, channel, joins, inbox, streams, split, standby, cold, logs, features, search):
        name = make.__name__.replace("_", " ")
        try:
            if text := make(results):
                tables[name] = text
        except KeyError:
            continue
        except (TypeError, ValueError, ZeroDivisionError) as error:
            print(f"bench: the results for the table '{name}' are incomplete: {error}", file=sys.stderr)
    return tables


def update(root: pathlib.Path, tables: dict[str, str]) -> None:
    """Replaces every marked table, so that a document never mixes the figures of different runs."""

    def replace(found: re.Match[str]) -> str:
        return f"<!-- bench: {found[1]} -->\n{tables.get(found[1], 'Not measured.')}\n\n<!-- end -->"

    for path in (root / name for name in DOCUMENTS):
        path.write_text(re.sub(r"<!-- bench: ([a-z ]+) -->.*?<!-- end -->", replace, path.read_text(), flags=re.DOTALL))
