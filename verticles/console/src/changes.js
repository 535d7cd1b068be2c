// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Derives a stream's splits and merges, with their reasons, from its epochs.

import { count, seconds } from './units.js'

/** Tolerance for comparing key range bounds. */
const EPSILON = 1e-9

const nameOf = ({ number, epoch }) => `${number}.#epoch.${epoch}`

/** Returns the segment number for display. */
export const short = segment => segment.split('.')[0]

/** Returns the key range and lifetime of each segment in the epochs. */
export function segmentLifetimes(epochs, now) {
  const all = new Map()
  epochs.forEach(({ timestamp, segments }, i) => {
    const end = epochs[i + 1]?.timestamp ?? now
    segments.forEach(one => {
      const segment = nameOf(one)
      const known = all.get(segment)
      all.set(segment, { segment, low: one.keyStart, high: one.keyEnd, begin: known?.begin ?? timestamp, end })
    })
  })
  return [...all.values()]
}

/** Rate window and threshold, as a multiple of the target rate, for each split reason. */
const RATES = { BURST: ['short', 5], HIGH: ['medium', 2], ABOVE_TARGET: ['long', 1] }

function explainDecision({ reason, because, load, targetRate }, limits) {
  const [window, times] = RATES[reason] ?? []
  if (window) {
    return `the load was ${count(load[window])} ${load.unit} for ${seconds(limits?.[window].windowSeconds ?? 0)}; the split threshold is ${count(times * targetRate)}`
  }
  return reason === 'LOW'
    ? `the load was ${count(load.longest)} ${load.unit} or less per segment; the merge threshold is ${count(targetRate / 2)}`
    : because
}

function reason(removed, added, at, { limits, decisions }) {
  const made = decisions.findLast(
    one =>
      ['split', 'merge'].includes(one.decision) &&
      removed.some(lifetime => lifetime.segment === one.segment) &&
      one.epoch < added[0].epoch
  )
  if (made) {
    return explainDecision(made, limits)
  }
  return Date.parse(decisions[0]?.at) > at ? 'the reason is no longer recorded' : 'scaling was requested manually'
}

/** Returns splits and merges with their predecessors, successors and reasons, newest first. */
export function changes(epochs, state) {
  const found = []
  for (let i = 1; i < epochs.length; i++) {
    const named = epoch =>
      epoch.segments.map(one => ({ segment: nameOf(one), epoch: one.epoch, low: one.keyStart, high: one.keyEnd }))
    const before = named(epochs[i - 1])
    const after = named(epochs[i])
    const isIn = list => one => list.some(other => other.segment === one.segment)
    const removed = before.filter(one => !isIn(after)(one))
    const added = after.filter(one => !isIn(before)(one))
    // Each independently scaled key range ends at a bound shared by the old and new segments.
    while (removed.length > 0 && added.length > 0) {
      const from = [removed.shift()]
      const to = [added.shift()]
      while (Math.abs(from.at(-1).high - to.at(-1).high) > EPSILON) {
        const [left, list] = from.at(-1).high < to.at(-1).high ? [removed, from] : [added, to]
        if (left.length === 0) {
          break
        }
        list.push(left.shift())
      }
      if (from.length !== to.length) {
        found.push({
          at: epochs[i].timestamp,
          low: from[0].low,
          high: from.at(-1).high,
          kind: from.length < to.length ? 'split' : 'merge',
          from: from.map(one => one.segment),
          to: to.map(one => one.segment),
          because: reason(from, to, epochs[i].timestamp, state)
        })
      }
    }
  }
  return found.reverse()
}

const list = names =>
  names
    .map(short)
    .join(', ')
    .replace(/, (\S+)$/, ' and $1')

export const describeChange = ({ kind, from, to }) =>
  kind === 'split'
    ? `${from.length === 1 ? 'Segment' : 'Segments'} ${list(from)} split into ${list(to)}`
    : `Segments ${list(from)} merged into ${list(to)}`
