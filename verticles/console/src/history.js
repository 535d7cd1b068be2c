// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { useRef } from 'preact/hooks'
import { usePolling } from './polling.js'
import { get } from './server.js'

const POINTS = 360

const join = (before, next, from) => [...before.slice(from), ...next]

/** Appends new data points and drops the oldest. */
function appendHistory(before, next) {
  if (!before || next.times.length === 0) {
    return before ? { ...before, lags: next.lags, deadLetters: next.deadLetters, mirrored: next.mirrored } : next
  }
  const from = Math.max(0, before.times.length + next.times.length - POINTS)
  const gap = before.times.map(() => null)
  const series = Object.fromEntries(
    Object.entries(next.series).map(([name, values]) => [name, join(before.series[name] ?? gap, values, from)])
  )
  const groups = next.groups.map(group => {
    const known = before.groups.find(one => one.group === group.group)
    return {
      group: group.group,
      unreadBytes: join(known?.unreadBytes ?? gap, group.unreadBytes, from),
      behindSeconds: join(known?.behindSeconds ?? gap, group.behindSeconds, from)
    }
  })
  return { ...next, times: join(before.times, next.times, from), series, groups }
}

/** Aggregates durations by maximum and all other metrics by sum. */
const aggregate = (name, one, other) =>
  one === null || other === null || other === undefined
    ? (one ?? other ?? null)
    : name.includes('seconds')
      ? Math.max(one, other)
      : one + other

/**
 * Merges the histories of several nodes. All nodes use the same sampling interval, so series are aligned at their latest
 * points.
 */
function mergeHistories([own, ...others]) {
  const end = own.times.length
  const align = (values, of) => own.times.map((time, i) => values?.[i + of.times.length - end] ?? null)
  const series = Object.fromEntries(
    Object.entries(own.series).map(([name, values]) => [
      name,
      others.reduce(
        (sum, other) => align(other.series[name], other).map((value, i) => aggregate(name, sum[i], value)),
        values
      )
    ])
  )
  const groups = others.flatMap(other =>
    other.groups.map(group => ({
      group: group.group,
      unreadBytes: align(group.unreadBytes, other),
      behindSeconds: align(group.behindSeconds, other)
    }))
  )
  return {
    ...own,
    series,
    groups: [...own.groups, ...groups].sort((one, other) => other.unreadBytes.at(-1) - one.unreadBytes.at(-1)),
    lags: [...own.lags, ...others.flatMap(other => other.lags)],
    deadLetters: Object.assign({}, own.deadLetters, ...others.map(other => other.deadLetters)),
    mirrored: [...own.mirrored, ...others.flatMap(other => other.mirrored)]
  }
}

/**
 * Polls the last hour of metrics incrementally.
 *
 * @param nodes node IDs, starting with the node serving this page; undefined for a standalone server
 */
export function useHistory(nodes = [undefined], group) {
  const known = useRef(new Map())
  return usePolling(
    async () => {
      const all = await Promise.all(
        nodes.map(async node => {
          const before = known.current.get(node)
          try {
            const next = await get('/metrics/history', { since: before?.times.at(-1), group, node })
            known.current.set(node, appendHistory(before, next))
          } catch (error) {
            if (node === nodes[0]) {
              throw error
            }
          }
          return known.current.get(node)
        })
      )
      return mergeHistories(all.filter(one => one))
    },
    ['history', nodes, group],
    10_000
  )
}
