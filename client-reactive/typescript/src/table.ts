// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { HeadraceError } from './errors.js'
import { EVENT_METHODS, toBase64 } from './events.js'
import type { HttpResult, HttpSender } from './http.js'

/** The parts of a table key, each as text or base64. The server pads short parts with zero bytes. */
export interface TableKey {
  key?: string
  keyBase64?: string
  secondary?: string
  secondaryBase64?: string
}

export interface TableEntry extends TableKey {
  /** The value, if it is valid UTF-8 and not a long run of control characters. */
  text?: string
  /** The value, if it is not in `text`. */
  base64?: string
  /** `segment:offset`. The offset increases with each update of the key. */
  version: string
  /** Parses the value as JSON, or throws a `SyntaxError`. */
  json<T = any>(): T
}

/** If a condition is not met, the update changes nothing and rejects with status 412. */
export interface TableCondition {
  /** The version that the entry must have. */
  ifVersion?: string
  /** Whether the key must be absent. Only for `put`. */
  ifAbsent?: boolean
}

const ENTRY_METHODS = { json: EVENT_METHODS.json }

export const toEntry = (fields: object): TableEntry => Object.assign(Object.create(ENTRY_METHODS), fields)

/** Reads and updates single entries. An update is applied at most once; after status 0 or 503, it may have been applied. */
export class Table {
  readonly #http: HttpSender
  readonly #path: string

  constructor(http: HttpSender, name: string) {
    const parts = name.split('/')
    if (parts.length !== 2 || parts.some(part => /^\.{0,2}$/.test(part))) {
      throw new TypeError(`a table name must have the form scope/table, got ${name}`)
    }
    this.#http = http
    this.#path = `/v1/scopes/${parts.map(encodeURIComponent).join('/kvtables/')}/entry`
  }

  /** Resolves with the entry, or with undefined if the key is absent. */
  async get(key: string | TableKey): Promise<TableEntry | undefined> {
    const result = await this.#send('GET', key, {})
    return result.problem ? undefined : toEntry({ ...partsOf(key), ...valueOf(result), version: versionOf(result) })
  }

  /** Resolves with the new version once the value is durable. */
  async put(key: string | TableKey, value: string | Uint8Array, condition: TableCondition = {}): Promise<string> {
    if (typeof value !== 'string' && !ArrayBuffer.isView(value)) {
      throw new TypeError(`the value must be a string or a Uint8Array, got ${typeof value}`)
    }
    const headers = headersOf(condition, ['ifVersion', 'ifAbsent'])
    return versionOf(await this.#send('PUT', key, headers, typeof value === 'string' ? value : new Uint8Array(value)))
  }

  /** Removes a key if it is present. */
  async remove(key: string | TableKey, condition: Pick<TableCondition, 'ifVersion'> = {}): Promise<void> {
    await this.#send('DELETE', key, headersOf(condition, ['ifVersion']))
  }

  async #send(method: string, key: string | TableKey, headers: Record<string, string>, body?: BodyInit) {
    const path = `${this.#path}?${new URLSearchParams(partsOf(key))}`
    const request = { method, headers, body }
    const result = await (method === 'GET' ? this.#http.send(path, request) : this.#http.update(path, request))
    if (result.problem && result.problem.missing !== 'key') {
      throw new HeadraceError(result.status, result.problem.detail ?? `the server returned status ${result.status}`)
    }
    return result
  }
}

/** Ignores other fields, so that an entry can serve as its key. */
function partsOf(key: string | TableKey): Record<string, string> {
  return Object.fromEntries(
    Object.entries(typeof key === 'string' ? { key } : key).filter(
      ([name, part]) => /^(key|secondary)(Base64)?$/.test(name) && part !== undefined
    )
  )
}

/** Rejects mistakes that would make an update unconditional. */
function headersOf(condition: TableCondition, known: string[]): Record<string, string> {
  const unknown = Object.keys(condition).find(name => !known.includes(name))
  if (unknown) {
    throw new TypeError(`unknown condition ${unknown}; use ${known.join(' or ')}`)
  }
  const { ifVersion, ifAbsent } = condition
  if ('ifVersion' in condition && !ifVersion && !ifAbsent) {
    throw new TypeError(`ifVersion must be the version of an entry, got ${ifVersion}`)
  }
  return { ...(ifVersion && { 'If-Match': `"${ifVersion}"` }), ...(ifAbsent && { 'If-None-Match': '*' }) }
}

/** A compressing proxy marks the tag as weak. */
const versionOf = ({ etag }: HttpResult) => etag.replace(/^W\/|"/g, '')

function valueOf({ body }: HttpResult): object {
  try {
    return { text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(body) }
  } catch {
    return { base64: toBase64(body) }
  }
}
