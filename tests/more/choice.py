"""Decides which suites run, and when. Pure."""

import math


def touches(paths, suite, rooms):
    """Returns whether one of these files is in a room of the suite. A file belongs to the innermost room around it."""

    def room_of(path):
        return max((room for room in rooms if f"{path}/".startswith(f"{room}/")), key=len, default=None)

    return any(suite.is_in(rooms.get(room_of(path), [])) for path in paths)


def by_urgency(suites, rooms, changed, greens):
    """Puts first the suites that have not passed with the changed files of their rooms, then the stalest.

    `greens` has, for each known commit, its age in commits and the files that differ from it.
    """

    def urgency(suite):
        age, untested = greens.get(suite.green, (math.inf, changed))
        return not touches(changed & untested, suite, rooms), -age

    return sorted(suites, key=urgency)


def next_to_start(waiting, running, labs):
    """Returns the suite that may start now, if any. The suites of one part may use the same ports."""
    first = next((it for it in waiting if all(it.part != other.part for other in running)), None)
    if first and running and (len(running) >= labs or any(it.needs_both_cores for it in [first, *running])):
        return None
    return first


def duration(suites, labs):
    """Returns the estimated seconds of a run."""
    waiting, ends, now = list(suites), {}, 0
    while waiting or ends:
        if suite := next_to_start(waiting, ends, labs):
            waiting.remove(suite)
            ends[suite] = now + suite.estimate
        else:
            now = ends.pop(min(ends, key=ends.get))
    return now


def within(suites, seconds, labs):
    """Takes each suite in turn that still fits."""
    chosen = []
    for suite in suites:
        if duration([*chosen, suite], labs) <= seconds:
            chosen.append(suite)
    return chosen
