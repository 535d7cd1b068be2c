// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// How the segments of a stream came and went, and why.

import { count, seconds } from './units.js'

/** Bounds that differ by less are the same one. */
const SAME = 1e-9

const nameOf = ({ number, epoch }) => `${number}.#epoch.${epoch}`

/** The number of a segment, which is what people tell them apart by. */
export const short = segment => segment.split('.')[0]

/** When each segment had its keys, of those in the epochs. */
export function lives(epochs, now) {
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

/** Which rate a decision was about, and how many times the target is the limit. */
const RATES = { BURST: ['short', 5], HIGH: ['medium', 2], ABOVE_TARGET: ['long', 1] }

function why({ reason, because, load, targetRate }, limits) {
  const [window, times] = RATES[reason] ?? []
  if (window) {
    return `it got ${count(load[window])} ${load.unit} for ${seconds(limits?.[window].windowSeconds ?? 0)}, and splits above ${count(times * targetRate)}`
  }
  return reason === 'LOW' ? `they got ${count(load.longest)} ${load.unit} or less each, and merge below ${count(targetRate / 2)}` : because
}

function reason(gone, come, at, { limits, decisions }) {
  const made = decisions.findLast(one => ['split', 'merge'].includes(one.decision) && gone.some(life => life.segment === one.segment) && one.epoch < come[0].epoch)
  if (made) {
    return why(made, limits)
  }
  return Date.parse(decisions[0]?.at) > at ? 'the server remembers only the latest reasons' : 'somebody asked for it'
}

/** Splits and merges, the latest first: which segments became which, and why. */
export function changes(epochs, state) {
  const found = []
  for (let i = 1; i < epochs.length; i++) {
    const named = epoch => epoch.segments.map(one => ({ segment: nameOf(one), epoch: one.epoch, low: one.keyStart, high: one.keyEnd }))
    const before = named(epochs[i - 1])
    const after = named(epochs[i])
    const isIn = list => one => list.some(other => other.segment === one.segment)
    const gone = before.filter(one => !isIn(after)(one))
    const come = after.filter(one => !isIn(before)(one))
    // Each part of the keys that was divided anew by itself: it ends where both have a bound.
    while (gone.length > 0 && come.length > 0) {
      const from = [gone.shift()]
      const to = [come.shift()]
      while (Math.abs(from.at(-1).high - to.at(-1).high) > SAME) {
        const [left, list] = from.at(-1).high < to.at(-1).high ? [gone, from] : [come, to]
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

const list = names => names.map(short).join(', ').replace(/, (\S+)$/, ' and $1')

export const inWords = ({ kind, from, to }) => kind === 'split'
  ? `${from.length === 1 ? 'Segment' : 'Segments'} ${list(from)} split into ${list(to)}`
  : `Segments ${list(from)} merged into ${list(to)}`
