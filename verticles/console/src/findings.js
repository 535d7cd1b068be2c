// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Derives problems and remedies from server health, most severe first.

import { bytes, plural, seconds } from './units.js'

const SLOW_APPENDS_SECONDS = 0.25
const LONG_BEHIND_SECONDS = 60
const LONG_WAITING_SECONDS = 900
export const STALLED_SECONDS = 300
const MAX_NAMES = 5

const last = values => values?.at(-1) ?? 0

/** Reports the problems of one node. */
function checkNode(health, bad, note) {
  const shownBelow = [
    health.disk && 'disk_failing',
    'checkpoint_failing',
    health.longTermStorage?.problem && 'storage_fails'
  ]
  const problems = (health.problems ?? []).filter(({ kind }) => !shownBelow.includes(kind))
  problems.forEach(({ subject, message, remedy }) =>
    bad(`${subject}: ${message}.`, `${remedy[0].toUpperCase()}${remedy.slice(1)}.`, { command: './headrace doctor' })
  )
  const waiting = Object.entries(health.partitions ?? {}).filter(([, state]) => state !== 'serving')
  if (waiting.length > 0) {
    bad(
      `${plural(waiting.length, 'partition is', 'partitions are')} not serving yet: ${waiting.map(([name, state]) => `${name} is ${state}`).join(', ')}.`,
      'This is normal for a few seconds after startup. If it persists, check the server log.'
    )
  }
  const disk = health.disk
  if (disk?.writersWait) {
    bad(
      `The disk is nearly full, with ${bytes(disk.freeBytes)} left: writers are blocked.`,
      `Free up disk space. Writers resume automatically when free space reaches ${bytes(disk.enoughBytes)}.`
    )
  }
  if (disk?.unansweredSeconds >= 10) {
    bad(
      `The disk has not responded for ${seconds(disk.unansweredSeconds)}: writers are blocked.`,
      'Check the disk and other processes using it.',
      { command: './headrace doctor' }
    )
  }
  if (health.longTermStorage?.problem) {
    bad(`Long-term storage: ${health.longTermStorage.problem}.`, 'No data is lost; it remains in the log on disk.', {
      command: './headrace tier'
    })
  }
  if (health.longTermStorage?.writersWait) {
    bad(
      `Long-term storage is ${bytes(health.longTermStorage.waitingBytes)} behind: writers are throttled.`,
      'Writers resume as the backlog shrinks. Check long-term storage throughput.',
      { command: './headrace tier' }
    )
  }
  const cluster = health.cluster
  if (cluster && cluster.zooKeeper !== 'connected') {
    bad(
      'This node has lost its ZooKeeper session and serves no partitions.',
      'Check that ZooKeeper is running and reachable from this node.',
      { command: './headrace cluster status' }
    )
  }
  Object.entries(cluster?.unreachable ?? {}).forEach(([node, reason]) =>
    bad(`Node ${node} is unreachable from this node: ${reason}.`, 'Check its advertised address and the network.', {
      command: './headrace cluster status'
    })
  )
  if (cluster?.clockDiffers) {
    bad(
      `This node's clock is off by ${seconds(Math.abs(cluster.clockAheadMillis) / 1000)}.`,
      'Synchronize the clock with NTP; time-based retention depends on it.'
    )
  }
  Object.entries(health.checkpointProblems ?? {}).forEach(([partition, problem]) =>
    note(
      `Partition ${partition} cannot write a checkpoint: ${problem}.`,
      'Recovery will be slower until a checkpoint succeeds.'
    )
  )
}

/** Reports unowned partitions and flapping nodes. Every node tracks them all, but a node without a ZooKeeper session has a stale view. */
function checkCluster(nodes, bad) {
  const { moves = {}, flapping = [] } =
    nodes.map(({ health }) => health?.cluster).find(cluster => cluster?.zooKeeper === 'connected') ?? {}
  flapping.forEach(node =>
    bad(
      `Node ${node} keeps failing and rejoining.`,
      'Check its log. Its partitions move back after two minutes without a failure.',
      { command: './headrace cluster status' }
    )
  )
  const ownerless = Object.keys(moves).filter(partition => moves[partition].startsWith('nobody -> '))
  if (ownerless.length > 0) {
    const names = ownerless.slice(0, MAX_NAMES).join(', ') + (ownerless.length > MAX_NAMES ? ' and others' : '')
    bad(
      `${plural(ownerless.length, 'partition has', 'partitions have')} no owner: ${names}.`,
      'A move takes a few seconds. If this persists, no node can open the remaining partitions.',
      { command: './headrace cluster status' }
    )
  }
}

/** Returns the first few items. The caller adds each one's suffix to its finding, so that the last one counts the omitted items. */
const firstFew = items =>
  items.slice(0, MAX_NAMES).map((item, i) => {
    const omitted = i === MAX_NAMES - 1 ? items.length - MAX_NAMES : 0
    return [item, omitted > 0 ? ` ${plural(omitted, 'similar finding is', 'similar findings are')} not shown.` : '']
  })

/** Reports problems and warnings based on recent metrics. */
function checkHistory({ series, lags, deadLetters = {} }, bad, note) {
  firstFew(Object.keys(deadLetters).filter(stream => deadLetters[stream] > 0)).forEach(([stream, suffix]) =>
    note(`Stream ${stream} has pending dead letters.${suffix}`, 'Fix the cause and replay them, or discard them.', {
      to: ['streams', ...stream.split('/'), 'dead-letters']
    })
  )
  const stalled = lags.filter(group => group.stalledSeconds >= STALLED_SECONDS)
  firstFew(stalled).forEach(([group, suffix]) =>
    bad(
      `Reader group ${group.group} has been stalled for ${seconds(group.stalledSeconds)}.${suffix}`,
      'It has readers, but at least one segment is not advancing. Inspect the blocking event, or restart or remove its reader.',
      { to: ['groups', ...group.group.split('/')] }
    )
  )
  const slowest = lags
    .filter(group => group.behindSeconds >= LONG_BEHIND_SECONDS && !stalled.includes(group))
    .sort((one, other) => other.behindSeconds - one.behindSeconds)
  firstFew(slowest).forEach(([group, suffix]) =>
    note(
      `Reader group ${group.group} is ${seconds(group.behindSeconds)} behind, with ${bytes(group.unreadBytes)} to read.${suffix}`,
      'Check for slow or missing readers.',
      { to: ['groups', ...group.group.split('/')] }
    )
  )
  if (last(series.append_seconds_p99) >= SLOW_APPENDS_SECONDS) {
    note(
      `Appends are slow: p99 latency is ${seconds(last(series.append_seconds_p99))}.`,
      'The usual cause is other I/O on the log disk.',
      { command: './headrace doctor' }
    )
  }
  if (last(series.storage_backlog_age_seconds) >= LONG_WAITING_SECONDS) {
    note(
      `Data has waited ${seconds(last(series.storage_backlog_age_seconds))} for long-term storage.`,
      'The data is durable, but the log keeps growing.',
      { command: './headrace tier' }
    )
  }
}

/**
 * @param nodes the result of `fetchNodeHealth`
 * @returns {{isCritical: boolean, what: string, todo: string, command?: string, to?: string[]}[]}
 */
export function findings(nodes, history) {
  const found = []
  nodes.forEach(({ node, health, problem }) => {
    const where = nodes.length > 1 ? `${node}: ` : ''
    const add = isCritical => (what, todo, more) => found.push({ isCritical, what: where + what, todo, ...more })
    if (health) {
      checkNode(health, add(true), add(false))
    } else {
      add(true)(problem, 'If the node has stopped, its partitions have failed over. Restart the node.', {
        command: './headrace cluster status'
      })
    }
  })
  const report = isCritical => (what, todo, more) => found.push({ isCritical, what, todo, ...more })
  checkCluster(nodes, report(true))
  if (history) {
    checkHistory(history, report(true), report(false))
  }
  return found.sort((one, other) => other.isCritical - one.isCritical)
}
