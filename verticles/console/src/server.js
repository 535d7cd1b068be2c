// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// HTTP client for /health, /metrics/history and the API described by /v1/openapi.json.

export const scopePath = scope => `/v1/scopes/${encodeURIComponent(scope)}`
export const streamPath = (scope, stream) => `${scopePath(scope)}/streams/${encodeURIComponent(stream)}`
export const groupPath = (scope, group) => `${scopePath(scope)}/readergroups/${encodeURIComponent(group)}`
export const tablePath = (scope, table) => `${scopePath(scope)}/kvtables/${encodeURIComponent(table)}`

/** An error response with the server's message. */
export class HttpError extends Error {
  constructor(status, message) {
    super(message)
    this.status = status
  }
}

const listeners = new Set()

/** Registers a listener for 401 responses. Returns a function that unregisters it. */
export function onUnauthorized(listener) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

async function send(path, options) {
  let response
  try {
    response = await fetch(path, options)
  } catch {
    throw new HttpError(0, 'The server is not responding. Retrying…')
  }
  if (response.status === 401) {
    listeners.forEach(listener => listener())
  }
  return response
}

async function call(method, path, body, type = 'application/json') {
  const response = await send(path, { method, body, headers: body === undefined ? {} : { 'Content-Type': type } })
  const text = await response.text()
  let json = {}
  try {
    json = text ? JSON.parse(text) : {}
  } catch {
    json = { detail: text }
  }
  if (!response.ok) {
    throw new HttpError(response.status, json.detail ?? `The server returned HTTP ${response.status}.`)
  }
  return json
}

/** Appends query parameters to a path, omitting undefined and empty values. */
export function withQuery(path, parameters) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '')
  )
  return query.size > 0 ? `${path}?${query}` : path
}

export const get = (path, parameters = {}) => call('GET', withQuery(path, parameters))
export const post = (path, json) => call('POST', path, JSON.stringify(json))
export const put = (path, json) => call('PUT', path, JSON.stringify(json))
export const remove = path => call('DELETE', path)

const MAX_NODES = 20

async function health(node, parameters) {
  const response = await send(withQuery('/health', { node, ...parameters }))
  const json = await response.json()
  // An unhealthy node responds with 503 but still includes its health report.
  if (!json.partitions) {
    throw new HttpError(response.status, json.detail)
  }
  return json
}

/**
 * Returns the health of all nodes, including unhealthy ones. The node serving this page comes first and proxies the other
 * requests.
 *
 * @returns {{node?: string, health?: object, problem?: string}[]} `node` is undefined for a standalone server
 */
export async function fetchNodeHealth({ owners } = {}) {
  const own = await health(undefined, { owners })
  const { node, nodes = [] } = own.cluster ?? {}
  const others = await Promise.all(
    nodes
      .filter(other => other !== node)
      .slice(0, MAX_NODES)
      .map(async other => {
        try {
          return { node: other, health: await health(other, { owners }) }
        } catch (error) {
          return { node: other, problem: error.message }
        }
      })
  )
  return [{ node, health: own }, ...others]
}

/** Writes an event; resolves once it is durable. */
export const publish = (scope, stream, key, text) =>
  call('POST', withQuery(`${streamPath(scope, stream)}/events`, { routingKey: key }), text, 'text/plain')

/** Stores a value in a table. */
export const putEntry = (scope, table, key, text) =>
  call('PUT', withQuery(`${tablePath(scope, table)}/entry`, key), text, 'application/octet-stream')

const MAX_CONCURRENT_REQUESTS = 3
const waiting = []
let running = 0

/** Like `get`, but limits the number of concurrent requests. */
export function getQueued(path, parameters) {
  return new Promise((resolve, reject) => {
    waiting.push(() =>
      get(path, parameters)
        .then(resolve, reject)
        .finally(() => {
          running--
          next()
        })
    )
    next()
  })
}

function next() {
  while (running < MAX_CONCURRENT_REQUESTS && waiting.length > 0) {
    running++
    waiting.shift()()
  }
}
