// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// What is wrong with a server, in words, with what to do. The worst comes first.

import { bytes, plural, seconds } from './units.js'

const SLOW_APPENDS_SECONDS = 0.25
const LONG_BEHIND_SECONDS = 60
const LONG_WAITING_SECONDS = 900
const MOST_NAMES = 5

const last = values => values?.at(-1) ?? 0

/** What is wrong with a node. */
function ofNode(health, bad, note) {
  const shownBelow = ['disk_failing', 'checkpoint_failing', health.longTermStorage?.problem && 'storage_fails']
  const problems = (health.problems ?? []).filter(({ kind }) => !shownBelow.includes(kind))
  problems.forEach(({ subject, message, remedy }) =>
    bad(`${subject}: ${message}.`, `${remedy[0].toUpperCase()}${remedy.slice(1)}.`, { command: './headrace doctor' }))
  const waiting = Object.entries(health.partitions ?? {}).filter(([, state]) => state !== 'serving')
  if (waiting.length > 0) {
    bad(`${plural(waiting.length, 'partition does', 'partitions do')} not serve yet: ${waiting.map(([name, state]) => `${name} is ${state}`).join(', ')}.`,
      'After a start this takes some seconds. If it stays so, the server\'s log says why.')
  }
  const disk = health.disk
  if (disk?.writersWait) {
    bad(`The disk is nearly full, with ${bytes(disk.freeBytes)} left: writers wait.`,
      `Free some space. Writers go on by themselves when there are ${bytes(disk.enoughBytes)}.`)
  }
  if (disk?.unansweredSeconds >= 10) {
    bad(`The disk has not answered for ${seconds(disk.unansweredSeconds)}: writers wait.`, 'Look at the disk, and at what else uses it.', { command: './headrace doctor' })
  }
  if (health.longTermStorage?.problem) {
    bad(`Long-term storage: ${health.longTermStorage.problem}.`, 'Nothing is lost. Data waits in the log, on the disk.', { command: './headrace tier' })
  }
  if (health.longTermStorage?.writersWait) {
    bad(`Long-term storage is ${bytes(health.longTermStorage.waitingBytes)} behind: writers wait.`,
      'They go on as data moves there. See why it is slower than they are.', { command: './headrace tier' })
  }
  const cluster = health.cluster
  if (cluster && cluster.zooKeeper !== 'connected') {
    bad('This node has lost its session with ZooKeeper, and has no partitions.', 'Look whether ZooKeeper runs and can be reached from here.', { command: './headrace cluster status' })
  }
  Object.entries(cluster?.unreachable ?? {}).forEach(([node, reason]) =>
    bad(`Node ${node} cannot be reached from here: ${reason}.`, 'Correct the address that it advertises, or the network.', { command: './headrace cluster status' }))
  if (cluster?.clockDiffers) {
    bad(`The clock of this node is off by ${seconds(Math.abs(cluster.clockAheadMillis) / 1000)}.`, 'Set it by NTP: retention by time goes by it.')
  }
  Object.entries(health.checkpointProblems ?? {}).forEach(([partition, problem]) =>
    note(`Partition ${partition} cannot write a checkpoint: ${problem}.`, 'Its next start takes longer until it can.'))
}

/** Every node knows of all partitions, so one is asked; but not one without a session, whose view is out of date. */
function ofCluster(nodes, bad) {
  const { moves = {} } = nodes.map(({ health }) => health?.cluster).find(cluster => cluster?.zooKeeper === 'connected') ?? {}
  const ownerless = Object.keys(moves).filter(partition => moves[partition].startsWith('nobody -> '))
  if (ownerless.length > 0) {
    const names = ownerless.slice(0, MOST_NAMES).join(', ') + (ownerless.length > MOST_NAMES ? ' and others' : '')
    bad(`${plural(ownerless.length, 'partition has', 'partitions have')} no owner: ${names}.`,
      'A move takes some seconds. If it stays so, no node can open what is left.', { command: './headrace cluster status' })
  }
}

/** What has happened lately that somebody should look at. */
function ofHistory({ series, lags }, note) {
  const slowest = lags.filter(group => group.behindSeconds >= LONG_BEHIND_SECONDS).sort((one, other) => other.behindSeconds - one.behindSeconds)
  slowest.slice(0, 3).forEach(group =>
    note(`Reader group ${group.group} is ${seconds(group.behindSeconds)} behind, with ${bytes(group.unreadBytes)} to read.`,
      'See which of its readers is slow, or whether none is left.', { to: ['groups', ...group.group.split('/')] }))
  if (last(series.append_seconds_p99) >= SLOW_APPENDS_SECONDS) {
    note(`Appends are slow: one in a hundred takes more than ${seconds(last(series.append_seconds_p99))}.`,
      'Usually the disk of the log is busy with other things.', { command: './headrace doctor' })
  }
  if (last(series.storage_waiting_seconds) >= LONG_WAITING_SECONDS) {
    note(`Data has waited ${seconds(last(series.storage_waiting_seconds))} for long-term storage.`, 'It is safe in the log, which grows.', { command: './headrace tier' })
  }
}

/**
 * @param nodes as `healths` tells them
 * @returns {{isBad: boolean, what: string, todo: string, command?: string, to?: string[]}[]}
 */
export function findings(nodes, history) {
  const found = []
  nodes.forEach(({ node, health, problem }) => {
    const where = nodes.length > 1 ? `${node}: ` : ''
    const add = isBad => (what, todo, more) => found.push({ isBad, what: where + what, todo, ...more })
    if (health) {
      ofNode(health, add(true), add(false))
    } else {
      add(true)(problem, 'If it has ended, others have its partitions. Start it again.', { command: './headrace cluster status' })
    }
  })
  ofCluster(nodes, (what, todo, more) => found.push({ isBad: true, what, todo, ...more }))
  if (history) {
    ofHistory(history, (what, todo, more) => found.push({ isBad: false, what, todo, ...more }))
  }
  return found.sort((one, other) => other.isBad - one.isBad)
}
