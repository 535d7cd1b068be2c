// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// What the server offers over HTTP: /health, /metrics/history, and what /v1/openapi.json describes.

export const scopePath = scope => `/v1/scopes/${encodeURIComponent(scope)}`
export const streamPath = (scope, stream) => `${scopePath(scope)}/streams/${encodeURIComponent(stream)}`
export const groupPath = (scope, group) => `${scopePath(scope)}/readergroups/${encodeURIComponent(group)}`
export const tablePath = (scope, table) => `${scopePath(scope)}/kvtables/${encodeURIComponent(table)}`

/** An answer that is an error, with the words of the server. */
export class Refusal extends Error {
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

const listeners = new Set()

/** Has something called when the server wants to know who is there. Returns what ends that. */
export function onStranger(listener) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

async function ask(path, options) {
  let answer
  try {
    answer = await fetch(path, options)
  } catch {
    throw new Refusal(0, 'The server does not answer. This page goes on trying.')
  }
  if (answer.status === 401) {
    listeners.forEach(listener => listener())
  }
  return answer
}

async function call(method, path, body, type = 'application/json') {
  const answer = await ask(path, { method, body, headers: body === undefined ? {} : { 'Content-Type': type } })
  const text = await answer.text()
  let json = {}
  try {
    json = text ? JSON.parse(text) : {}
  } catch {
    json = { detail: text }
  }
  if (!answer.ok) {
    throw new Refusal(answer.status, json.detail ?? `The server answers ${answer.status}.`)
  }
  return json
}

/** A path with parameters; those that are undefined are left out. */
export function withQuery(path, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== undefined && value !== ''))
  return query.size > 0 ? `${path}?${query}` : path
}

export const get = (path, parameters = {}) => call('GET', withQuery(path, parameters))
export const post = (path, json) => call('POST', path, JSON.stringify(json))
export const put = (path, json) => call('PUT', path, JSON.stringify(json))
export const remove = path => call('DELETE', path)

const MOST_NODES = 20

async function health(node) {
  const answer = await ask(withQuery('/health', { node }))
  const json = await answer.json()
  // One that is not well says how it is with 503.
  if (!json.partitions) {
    throw new Refusal(answer.status, json.detail)
  }
  return json
}

/**
 * How all nodes are, also those that are not well: first the one that has this page, which asks the others.
 *
 * @returns {{node?: string, health?: object, problem?: string}[]} a single server has no name
 */
export async function healths() {
  const own = await health()
  const { node, nodes = [] } = own.cluster ?? {}
  const others = await Promise.all(nodes.filter(other => other !== node).slice(0, MOST_NODES).map(async other => {
    try {
      return { node: other, health: await health(other) }
    } catch (error) {
      return { node: other, problem: error.message }
    }
  }))
  return [{ node, health: own }, ...others]
}

/** Stores an event; returns when it is durable. */
export const publish = (scope, stream, key, text) =>
  call('POST', withQuery(`${streamPath(scope, stream)}/events`, { routingKey: key }), text, 'text/plain')

/** Stores a value in a table. */
export const putEntry = (scope, table, key, text) =>
  call('PUT', withQuery(`${tablePath(scope, table)}/entry`, key), text, 'application/octet-stream')

const AT_A_TIME = 3
const waiting = []
let running = 0

/** The same as `get`, for questions that may be many: these take turns. */
export function getInTurn(path, parameters) {
  return new Promise((resolve, reject) => {
    waiting.push(() => get(path, parameters).then(resolve, reject).finally(() => {
      running--
      next()
    }))
    next()
  })
}

function next() {
  while (running < AT_A_TIME && waiting.length > 0) {
    running++
    waiting.shift()()
  }
}
